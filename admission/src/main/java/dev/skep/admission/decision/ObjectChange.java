package dev.skep.admission.decision;

import dev.skep.admission.diff.FieldChange;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The effect of a request on one object.
 *
 * @param kind the object's kind
 * @param name the object's name, or its ID if it has no name
 * @param action the action applied to the object
 * @param rolls whether the change replaces tasks; only true for an updated service
 * @param fields the changed fields; empty if they are not reported
 * @param removals the routes, ports and volumes that a service loses, in plain words
 */
public record ObjectChange(
    Kind kind,
    String name,
    Action action,
    boolean rolls,
    List<FieldChange> fields,
    List<String> removals) {
  public ObjectChange {
    fields = List.copyOf(fields);
    removals = List.copyOf(removals);
  }

  /** Creates a change that removes no route, port or volume. */
  public ObjectChange(
      Kind kind, String name, Action action, boolean rolls, List<FieldChange> fields) {
    this(kind, name, action, rolls, fields, List.of());
  }

  /** The action that a request applies to an object. */
  public enum Action {
    CREATED,
    UPDATED,
    UNCHANGED,
    REMOVED,
    /** The object was removed from the manifests but is kept because pruning is disabled. */
    KEPT;

    /** Returns the lowercase name that is shown to users. */
    public String displayName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Returns whether the request creates, updates or removes the object. */
  public boolean isChange() {
    return action != Action.UNCHANGED && action != Action.KEPT;
  }

  /**
   * Returns a one-line summary, for example {@code service shop_web updated (image: web:1 →
   * web:2)}.
   */
  public String summary() {
    String details =
        action == Action.UPDATED
            ? fields.stream().map(FieldChange::summary).collect(Collectors.joining(", "))
            : "";
    return "%s %s %s%s"
        .formatted(
            kind.displayName(),
            name,
            action.displayName(),
            details.isEmpty() ? "" : " (" + details + ")");
  }
}
