package dev.skep.api.wire.json;

/**
 * A scalar value: a string, number, boolean, date, or null.
 *
 * @param position the position at which the value starts
 * @param type the value's type
 * @param text the value as a string; canonical decimal form without redundant zeros for numbers,
 *     canonical form for booleans, and empty for null
 * @param sourceText the value exactly as it appears in the file, for use in messages. For example,
 *     {@code 1.10} has the canonical form {@code 1.1}.
 */
public record Scalar(Position position, Type type, String text, String sourceText) implements Tree {
  /** A null value that has no source position. */
  public static final Scalar NULL_VALUE = ofNull(Position.NONE);

  /** Creates a scalar whose source text is already in canonical form. */
  public Scalar(Position position, Type type, String text) {
    this(position, type, text, text);
  }

  /** Creates a string scalar. */
  public static Scalar text(Position position, String text) {
    return new Scalar(position, Type.STRING, text);
  }

  /** Creates an integer scalar. */
  public static Scalar integer(Position position, long value) {
    return new Scalar(position, Type.INTEGER, Long.toString(value));
  }

  /** Creates a boolean scalar. */
  public static Scalar bool(Position position, boolean value) {
    return new Scalar(position, Type.BOOLEAN, Boolean.toString(value));
  }

  /** Creates a null scalar. */
  public static Scalar ofNull(Position position) {
    return new Scalar(position, Type.NULL, "");
  }

  @Override
  public boolean isNull() {
    return type == Type.NULL;
  }

  /** Returns whether this value is a string. Dates also count as strings. */
  public boolean isText() {
    return type == Type.STRING || type == Type.TIME;
  }

  /** Returns whether this value is an integer or a floating-point number. */
  public boolean isNumber() {
    return type == Type.INTEGER || type == Type.FLOAT;
  }

  @Override
  public long number() {
    if (!isNumber()) {
      return 0;
    }
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      return (long) Double.parseDouble(text);
    }
  }

  @Override
  public boolean isTrue() {
    return type == Type.BOOLEAN && text.equals("true");
  }

  @Override
  public boolean isPresent() {
    return !isNull() && !(isText() && text.isEmpty());
  }

  @Override
  public String kindName() {
    return type.description;
  }

  /** The type of a scalar. */
  public enum Type {
    STRING("a string"),
    INTEGER("an integer"),
    FLOAT("a decimal number"),
    BOOLEAN("true or false"),
    /** A date with an optional time of day. The value is kept exactly as the user wrote it. */
    TIME("a date"),
    NULL("an empty value");

    private final String description;

    Type(String description) {
      this.description = description;
    }

    /** Returns the description of this type for use in error messages. */
    public String description() {
      return description;
    }
  }
}
