package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The changes that a request applied, or would apply in a dry run.
 *
 * @param stack the name of the target stack, or empty if the request did not target a stack
 * @param set the name of the target apply set, or empty if the request did not target an apply set
 * @param revision the revision of the commit; for a dry run, the revision of the state that was
 *     evaluated
 * @param dryRun whether this was a dry run, in which case nothing was changed
 * @param changes the changes in display order, with dependencies before the objects that use them
 * @param warnings warnings about the manifests and about the consequences of the changes
 * @param tasks the predicted effect on tasks, or null if this was not a dry run
 * @param requiresForce whether the changes have a harmful consequence that a request must confirm
 *     with {@code force}
 */
public record ChangeReport(
    String stack,
    String set,
    long revision,
    boolean dryRun,
    List<ObjectChange> changes,
    List<ManifestProblem> warnings,
    @Nullable Tasks tasks,
    boolean requiresForce) {
  public ChangeReport {
    stack = Immutable.string(stack);
    set = Immutable.string(set);
    changes = Immutable.list(changes);
    warnings = Immutable.list(warnings);
  }

  /**
   * The change to one object.
   *
   * @param action {@code created}, {@code updated}, {@code unchanged}, {@code removed}, or {@code
   *     kept} for an object that is no longer in the files but was not deleted
   * @param kind the object's kind, which is {@code service}, {@code volume}, or a manifest kind
   *     other than {@code stack}, in lowercase
   * @param name the object's name
   * @param id the object's ID, or empty if it does not exist yet
   * @param stack the stack that the object belongs to, or empty if it has none or does not exist
   * @param replacesTasks whether the service's tasks are replaced; if false, the service is updated
   *     in place
   * @param fields the changed fields, by path
   * @param removals the routes, ports and volumes that a service loses, such as {@code route
   *     shop.example.com}
   */
  public record ObjectChange(
      String action,
      String kind,
      String name,
      String id,
      String stack,
      boolean replacesTasks,
      List<FieldChange> fields,
      List<String> removals) {
    public ObjectChange {
      fields = Immutable.list(fields);
      removals = Immutable.list(removals);
    }
  }

  /**
   * A change to one field. The content of a secret or config is represented only by a prefix of its
   * keyed digest.
   *
   * @param path the field's path in Compose syntax, for example {@code deploy.replicas}
   * @param before the old value, or empty if the field was not set
   * @param after the new value, or empty if the field is removed
   * @param setBy the operation that set the old value if it was not the last apply, such as {@code
   *     scale}, or {@code manual} if the operation is no longer known; otherwise empty
   */
  public record FieldChange(String path, String before, String after, String setBy) {}

  /**
   * The predicted effect of a dry run on tasks, assuming that every container starts and no node
   * fails.
   *
   * @param changes the affected slots, the most disruptive actions first
   * @param omitted the number of further affected slots that are not listed
   * @param complete false if the prediction was cut short, so that more tasks can be affected
   * @param releases the effective release settings of each service that is updated, by its name. A
   *     service with Swarm's defaults has no entry.
   */
  public record Tasks(
      List<TaskChange> changes, int omitted, boolean complete, Map<String, String> releases) {
    public Tasks {
      releases = Immutable.map(releases);
      changes = Immutable.list(changes);
    }
  }

  /**
   * The predicted change to one slot of a service.
   *
   * @param action the effect on the slot. Allowed values: {@code stop}, {@code pending}, {@code
   *     move}, {@code replace}, {@code start}, or {@code canary}.
   * @param service the service name
   * @param slot the slot number, or the hostname for a global service
   * @param from the hostname of the node on which a task stops, or empty if none stops
   * @param to the hostname of the node on which a task starts, or empty if none starts
   * @param reason why the slot's new task cannot be scheduled, or what a canary does; otherwise
   *     empty
   */
  public record TaskChange(
      String action, String service, String slot, String from, String to, String reason) {}
}
