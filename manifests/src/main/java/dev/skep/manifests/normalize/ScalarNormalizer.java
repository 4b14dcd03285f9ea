package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.normalize.ValueKind.Plain;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.ByteSize;
import dev.skep.manifests.values.GoDuration;
import dev.skep.manifests.values.InvalidValueException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.Optional;

/** Converts scalar values to their canonical form. */
record ScalarNormalizer(Dialect dialect, Problems problems) {
  private static final BigInteger LOWER_32_BITS = BigInteger.valueOf(0xFFFF_FFFFL);

  /**
   * Returns the canonical form of a non-null scalar, or empty if the value is omitted from the
   * canonical form.
   */
  Optional<Tree> value(Scalar scalar, Plain plain) {
    return switch (plain) {
      case TEXT, SET_TEXT ->
          scalar.type() == Type.STRING
              ? keepIf(scalar, plain == Plain.SET_TEXT || !scalar.text().isEmpty())
              : notAString(scalar);
      case FLAG, SET_FLAG ->
          scalar.type() == Type.BOOLEAN
              ? keepIf(scalar, plain == Plain.SET_FLAG || scalar.text().equals("true"))
              : mismatch(scalar, "true or false");
      case INTEGER, COUNT -> integer(scalar, plain == Plain.INTEGER, false, false);
      case SET_INTEGER, SET_COUNT -> integer(scalar, plain == Plain.SET_INTEGER, true, false);
      case COUNT_32, SET_COUNT_32 -> integer(scalar, false, plain == Plain.SET_COUNT_32, true);
      case RATIO -> ratio(scalar);
      case DURATION, SET_DURATION -> duration(scalar, plain == Plain.SET_DURATION);
      case BYTES -> bytes(scalar);
      case STRINGS, MIXED, PAIRS, PAIRS_OR_NULLS, LIMIT ->
          throw new IllegalStateException(plain + " is not a scalar kind");
    };
  }

  /**
   * Handles a value of the wrong type. Strict mode reports an error; otherwise the value is kept
   * unchanged.
   */
  Optional<Tree> mismatch(Tree tree, String expected) {
    return mismatch(tree, expected, "");
  }

  /** Handles a value that should be a string. For a scalar, the error suggests quoting it. */
  Optional<Tree> notAString(Tree tree) {
    return mismatch(
        tree,
        "a string",
        tree instanceof Scalar scalar ? "; quote the value: \"" + scalar.sourceText() + "\"" : "");
  }

  private Optional<Tree> mismatch(Tree tree, String expected, String hint) {
    if (!dialect.decodesLikeDockerCli()) {
      return Optional.of(tree);
    }
    problems.error(
        tree.position(), "expected " + expected + " but found " + tree.kindName() + hint);
    return Optional.empty();
  }

  private static Optional<Tree> keepIf(Scalar scalar, boolean keep) {
    return keep ? Optional.of(scalar) : Optional.empty();
  }

  private Optional<Tree> integer(Scalar scalar, boolean signed, boolean keepZero, boolean is32Bit) {
    if (!scalar.isNumber()) {
      return mismatch(scalar, "an integer");
    }
    BigDecimal number = new BigDecimal(scalar.text());
    if (!signed && number.signum() < 0) {
      return invalid(scalar, "expected a non-negative integer but found " + scalar.text());
    }
    BigInteger value = number.setScale(0, RoundingMode.DOWN).toBigInteger();
    if (is32Bit && dialect.decodesLikeDockerCli()) {
      value = value.and(LOWER_32_BITS);
    }
    return keepZero || value.signum() != 0
        ? Optional.of(new Scalar(scalar.position(), Type.INTEGER, value.toString()))
        : Optional.empty();
  }

  private Optional<Tree> ratio(Scalar scalar) {
    if (!scalar.isNumber()) {
      return mismatch(scalar, "a number");
    }
    float value = new BigDecimal(scalar.text()).floatValue();
    if (value == 0 || Float.isInfinite(value)) {
      return value == 0 ? Optional.empty() : mismatch(scalar, "a number");
    }
    BigDecimal shortest = new BigDecimal(Float.toString(value)).stripTrailingZeros();
    return Optional.of(
        new Scalar(
            scalar.position(),
            shortest.scale() <= 0 ? Type.INTEGER : Type.FLOAT,
            shortest.toPlainString()));
  }

  private Optional<Tree> duration(Scalar scalar, boolean keepZero) {
    if (scalar.type() != Type.STRING) {
      return mismatch(scalar, "a duration such as 30s");
    }
    try {
      Duration duration = GoDuration.parse(scalar.text());
      return keepZero || !duration.isZero()
          ? Optional.of(Scalar.text(scalar.position(), GoDuration.format(duration)))
          : Optional.empty();
    } catch (InvalidValueException e) {
      return invalid(scalar, e.problem());
    }
  }

  private Optional<Tree> bytes(Scalar scalar) {
    if (scalar.type() != Type.STRING && scalar.type() != Type.INTEGER) {
      return mismatch(scalar, "a memory size");
    }
    try {
      long bytes = ByteSize.parse(scalar.text());
      return bytes == 0
          ? Optional.empty()
          : Optional.of(Scalar.text(scalar.position(), Long.toString(bytes)));
    } catch (InvalidValueException e) {
      return invalid(scalar, e.problem());
    }
  }

  private Optional<Tree> invalid(Scalar scalar, String problem) {
    if (!dialect.decodesLikeDockerCli()) {
      return Optional.of(scalar);
    }
    problems.error(scalar.position(), problem);
    return Optional.empty();
  }
}
