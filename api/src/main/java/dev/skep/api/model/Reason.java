package dev.skep.api.model;

import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The reason why an object is waiting or an operation has failed. Create one with {@link
 * ReasonCode#of}. Code that depends on a reason checks its code and arguments, never its message.
 *
 * <p>The message and the remedies are not stored. They are derived from the code, so a release can
 * reword them. The code is stored as a string, so a manager can store and show a reason that a
 * newer release has added.
 *
 * @param code the {@linkplain ReasonCode#wireName name} of the code, for example {@code
 *     VolumeNodeDown}
 * @param arguments the values of the code's parameters, sorted by name. Each value is one line of
 *     at most {@link #MAX_ARGUMENT_LENGTH} characters, and empty values are omitted.
 * @param causes the reasons that led to this one, most important first. Causes that would exceed
 *     {@link #MAX_SIZE} are dropped.
 */
public record Reason(String code, Map<String, String> arguments, List<Reason> causes) {
  /** Maximum length of an argument, in characters. It fits the error of a task. */
  public static final int MAX_ARGUMENT_LENGTH = 1024;

  /** Maximum number of reasons in one value, including itself and all indirect causes. */
  public static final int MAX_SIZE = 16;

  /** Maximum length of a reported code or parameter name. It exceeds all in the catalog. */
  private static final int MAX_NAME_LENGTH = 64;

  /** Maximum number of reported arguments. No code that a node reports has more. */
  private static final int MAX_REPORTED_ARGUMENTS = 4;

  public Reason {
    Map<String, String> bounded = new HashMap<>();
    Immutable.map(arguments)
        .forEach(
            (name, value) -> bounded.put(name, Strings.storedLine(value, MAX_ARGUMENT_LENGTH)));
    bounded.values().removeIf(String::isEmpty);
    arguments = Immutable.map(bounded);
    causes = limit(Immutable.list(causes));
  }

  private static List<Reason> limit(List<Reason> causes) {
    long size = 1;
    for (int i = 0; i < causes.size(); i++) {
      size += causes.get(i).flatten().count();
      if (size > MAX_SIZE) {
        return List.copyOf(causes.subList(0, i));
      }
    }
    return causes;
  }

  /** Returns a copy that has the given cause instead of the current ones. */
  public Reason causedBy(Reason cause) {
    return causedBy(List.of(cause));
  }

  /** Returns a copy that has the given causes instead of the current ones. */
  public Reason causedBy(List<Reason> newCauses) {
    return new Reason(code, arguments, newCauses);
  }

  /**
   * Returns a copy of limited size, for a reason that a worker has reported. It has no causes. The
   * result does not depend on the catalog, because managers of all releases must store the same.
   */
  Reason bounded() {
    Map<String, String> kept = new HashMap<>();
    arguments.keySet().stream()
        .filter(name -> name.length() <= MAX_NAME_LENGTH)
        .limit(MAX_REPORTED_ARGUMENTS)
        .forEach(name -> kept.put(Strings.oneLine(name), argument(name)));
    return new Reason(Strings.storedLine(Immutable.string(code), MAX_NAME_LENGTH), kept, List.of());
  }

  /** Returns whether this reason itself has the given code. */
  public boolean is(ReasonCode expected) {
    return code.equals(expected.wireName());
  }

  /** Returns whether the code of this reason itself belongs to the given category. */
  public boolean is(ReasonCode.Category expected) {
    return ReasonCode.categoryOf(code) == expected;
  }

  /** Returns whether this reason, or a direct or indirect cause, has the given code. */
  public boolean has(ReasonCode expected) {
    return find(expected).isPresent();
  }

  /** Returns the first reason with the given code, searching this reason and then its causes. */
  public Optional<Reason> find(ReasonCode expected) {
    return flatten().filter(reason -> reason.is(expected)).findFirst();
  }

  /** Returns the value of an argument, or an empty string if it is omitted. */
  public String argument(String name) {
    return arguments.getOrDefault(name, "");
  }

  /**
   * Returns the announced end of the wait, which is the {@code until} argument of it or a cause.
   */
  public Optional<Instant> until() {
    try {
      return flatten()
          .map(reason -> reason.argument("until"))
          .filter(time -> !time.isEmpty())
          .findFirst()
          .map(Instant::parse);
    } catch (DateTimeParseException _) {
      // The reason of another release can have another format.
      return Optional.empty();
    }
  }

  /**
   * Returns the human-readable message, which includes the causes. A code that this release does
   * not know is shown with its arguments.
   */
  public String message() {
    return ReasonCode.named(code)
        .map(known -> ReasonTemplate.render(known.template(), this))
        .orElseGet(this::describeUnknown);
  }

  private String describeUnknown() {
    List<String> parts = new ArrayList<>();
    parts.add(arguments.isEmpty() ? code : code + " " + arguments);
    causes.forEach(cause -> parts.add(cause.message()));
    return String.join(": ", parts);
  }

  /** Returns the remedies of this reason and its causes. Safe remedies come first. */
  public List<Remedy> remedies() {
    return flatten()
        .flatMap(reason -> reason.ownRemedies().stream())
        .filter(remedy -> !remedy.command().isEmpty())
        .distinct()
        .sorted(Comparator.comparing(Remedy::losesData))
        .toList();
  }

  /** Returns the remedies that the code declares. One that lacks an argument has no command. */
  List<Remedy> ownRemedies() {
    return ReasonCode.named(code).map(ReasonCode::remedies).orElse(List.of()).stream()
        .map(remedy ->
            new Remedy(
                ReasonTemplate.render("[" + remedy.command() + "]", this),
                ReasonTemplate.render(remedy.description(), this),
                remedy.losesData()))
        .toList();
  }

  /** Returns the {@link #message}. */
  @Override
  public String toString() {
    return message();
  }

  private Stream<Reason> flatten() {
    return Stream.concat(Stream.of(this), causes.stream().flatMap(Reason::flatten));
  }
}
