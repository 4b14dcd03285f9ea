package dev.skep.admission.diff;

import dev.skep.api.value.MountCredentials;
import dev.skep.api.wire.compose.ComposeValues;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * A change to the value of one field.
 *
 * @param path the Compose path relative to the object, for example {@code deploy.replicas} or
 *     {@code environment.DEBUG}
 * @param before the old value; empty if the field was not set
 * @param after the new value; empty if the field is removed
 * @param setBy the operation that set the old value, such as {@code scale}, or {@link #MANUAL};
 *     empty if the last apply set it
 */
public record FieldChange(String path, String before, String after, String setBy) {
  /**
   * Value of {@link #setBy} when a field was changed outside of a stack apply and the responsible
   * operation is no longer known.
   */
  public static final String MANUAL = "manual";

  private static final String ENVIRONMENT = "environment.";
  private static final String VOLUME_OPTIONS = ".volume_options.";

  /** Fields that never contain sensitive values, either directly or in nested fields. */
  private static final List<String> NON_SENSITIVE_FIELDS =
      List.of(
          "image",
          "platform",
          "ports",
          "force_update",
          "deploy.mode",
          "deploy.type",
          "deploy.replicas",
          "deploy.endpoint_mode",
          "deploy.placement",
          "deploy.restart_policy",
          "deploy.update_config",
          "deploy.rollback_config",
          "deploy.resources.limits",
          "deploy.resources.reservations.cpus",
          "deploy.resources.reservations.memory",
          "deploy.resources.reservations.generic_resources");

  /**
   * Name of the content field of a secret or config, which is its only field apart from labels. The
   * value is a digest.
   */
  private static final String CONTENT = "content";

  /**
   * Returns a short summary that is safe to store. Values are included only for fields that are
   * known not to contain credentials. Commands, labels, options and environment variables often do.
   */
  public String summary() {
    return isNonSensitive() ? describeWithValues() : path;
  }

  /**
   * Returns a phrase for an event message, such as {@code changed command, image from a to b}. Like
   * {@link #summary}, it omits values that may contain credentials.
   */
  public static String describeAll(List<FieldChange> fields) {
    return fields.isEmpty()
        ? "changed the configuration"
        : "changed " + String.join(", ", fields.stream().map(FieldChange::phrase).toList());
  }

  private String phrase() {
    return isNonSensitive() ? path + " from " + orUnset(before) + " to " + orUnset(after) : path;
  }

  /** Returns whether the field is known never to contain credentials. */
  public boolean isNonSensitive() {
    return path.equals(CONTENT) || NON_SENSITIVE_FIELDS.stream().anyMatch(this::isAtOrBelow);
  }

  private boolean isAtOrBelow(String field) {
    return path.startsWith(field)
        && (path.length() == field.length() || ".[".indexOf(path.charAt(field.length())) >= 0);
  }

  /**
   * Returns the path with the old and new values. Use this only for fields that are known not to
   * contain credentials.
   */
  public String describeWithValues() {
    return path + ": " + orUnset(before) + " → " + orUnset(after);
  }

  /** Returns a value for display. */
  public static String orUnset(String value) {
    return value.isEmpty() ? "(not set)" : value;
  }

  /**
   * Returns a copy that is safe to display. The values of environment variables and the credentials
   * in volume options are replaced with digests.
   *
   * @param digest a function that returns the keyed digest of a string
   */
  public FieldChange redacted(UnaryOperator<String> digest) {
    UnaryOperator<String> redact =
        value -> value.isEmpty() ? value : ComposeValues.digest(digest.apply(value));
    int option = path.lastIndexOf(VOLUME_OPTIONS);
    if (path.startsWith(ENVIRONMENT)
        || path.contains("]." + ENVIRONMENT)
        || option >= 0
            && MountCredentials.isCredentialName(
                path.substring(option + VOLUME_OPTIONS.length()))) {
      return mapValues(redact);
    }
    return option >= 0 ? mapValues(value -> MountCredentials.redact(value, redact)) : this;
  }

  private FieldChange mapValues(UnaryOperator<String> values) {
    return new FieldChange(path, values.apply(before), values.apply(after), setBy);
  }
}
