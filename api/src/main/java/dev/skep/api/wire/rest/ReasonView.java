package dev.skep.api.wire.rest;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.value.Immutable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The reason why an object is waiting or an operation has failed. The codes are listed in
 * docs/reference/reasons.md. Clients must accept codes that they do not know.
 *
 * @param code the CamelCase code, for example {@code VolumeNodeDown}
 * @param message the human-readable message, including the causes; its wording can change
 * @param arguments the values of the code's parameters; empty values are omitted
 * @param causes the reasons that led to this one, most important first
 * @param remedies the remedies of this reason and its causes; safe remedies come first
 */
public record ReasonView(
    String code,
    String message,
    Map<String, String> arguments,
    List<ReasonView> causes,
    List<Remedy> remedies) {

  public ReasonView {
    arguments = Immutable.map(arguments);
    causes = Immutable.list(causes);
    remedies = Immutable.list(remedies);
  }

  /**
   * A command that a user can run to resolve a reason.
   *
   * @param command the command line; an uppercase word such as {@code NODE} represents a value that
   *     the user chooses
   * @param description the effect of the command
   * @param losesData whether the command can lose or abandon data
   */
  public record Remedy(String command, String description, boolean losesData) {}

  /** Renders a reason. */
  public static ReasonView of(Reason reason) {
    return new ReasonView(
        reason.code(),
        reason.message(),
        reason.arguments(),
        reason.causes().stream().map(ReasonView::of).toList(),
        reason.remedies().stream()
            .map(remedy -> new Remedy(remedy.command(), remedy.description(), remedy.losesData()))
            .toList());
  }

  /** Renders a reason, or returns null if there is none. */
  public static @Nullable ReasonView ofNullable(@Nullable Reason reason) {
    return reason == null ? null : of(reason);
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
  public Optional<ReasonView> find(ReasonCode expected) {
    return is(expected)
        ? Optional.of(this)
        : causes.stream().flatMap(cause -> cause.find(expected).stream()).findFirst();
  }

  /** Returns the value of an argument, or an empty string if it is omitted. */
  public String argument(String name) {
    return arguments.getOrDefault(name, "");
  }
}
