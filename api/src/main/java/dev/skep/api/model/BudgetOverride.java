package dev.skep.api.model;

import dev.skep.api.Id;
import java.util.Map;
import java.util.TreeMap;

/**
 * Stores {@code --ignore-budget} on the object that an action changes. The override is a label, so
 * it works at every feature level, like the default budget. Its value identifies the action.
 */
public final class BudgetOverride {
  /** The label's key. On a service, it is in the metadata and never in the spec. */
  public static final String LABEL = "dev.skep.ignore-budget";

  private BudgetOverride() {}

  /** Returns metadata that lets one action, such as a move or a backup run, ignore budgets. */
  public static Metadata grant(Metadata meta, Id action) {
    Map<String, String> labels = new TreeMap<>(meta.labels());
    labels.put(LABEL, action.toString());
    return meta.withLabels(labels);
  }

  /** Returns a node whose drain ignores budgets until its availability changes. */
  public static Node grant(Node node) {
    return node.withMeta(grant(node.meta(), node.id()));
  }

  /** Returns a service whose rollout ignores its budget until it completes or another starts. */
  public static Service grant(Service service) {
    return service.withMeta(grant(service.meta(), service.id()));
  }

  /** Returns whether the given action ignores budgets. */
  public static boolean covers(Metadata meta, Id action) {
    return meta.labels().containsKey(LABEL) && action.toString().equals(meta.labels().get(LABEL));
  }

  /** Returns whether a node is drained, and its drain ignores budgets. */
  public static boolean covers(Node node) {
    return node.availability() == Node.Availability.DRAIN && covers(node.meta(), node.id());
  }

  /** Returns whether a service's current rollout ignores its budget. */
  public static boolean covers(Service service) {
    return covers(service.meta(), service.id());
  }

  /** Returns the metadata without an override. */
  public static Metadata revoke(Metadata meta) {
    Map<String, String> labels = new TreeMap<>(meta.labels());
    return labels.remove(LABEL) == null ? meta : meta.withLabels(labels);
  }

  /** Returns an updated node without the override of a drain that has ended. */
  public static Node revokeIfEnded(Node before, Node after) {
    return before.availability() != after.availability() && covers(before.meta(), before.id())
        ? after.withMeta(revoke(after.meta()))
        : after;
  }
}
