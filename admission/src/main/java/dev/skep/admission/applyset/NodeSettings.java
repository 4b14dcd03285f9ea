package dev.skep.admission.applyset;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.node.ManagerAdmission;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.PinnedTaskWarnings;
import dev.skep.api.intent.DesiredNode;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Applies the node settings that manifests specify. */
final class NodeSettings {
  private static final String DEDICATED = "dedicated";

  private final ClusterState state;
  private final TransactionBuilder tx;
  private final ApplySetMembers members;
  private final FieldOwnership ownership;
  private boolean hasDemotion = false;

  NodeSettings(ClusterState state, TransactionBuilder tx, ApplySetMembers members) {
    this.state = state;
    this.tx = tx;
    this.members = members;
    ownership = new FieldOwnership(members);
  }

  /** Updates the settings and labels that differ from the manifest. */
  void apply(DesiredNode desired) {
    Node node =
        ObjectLookup.findNodeForManifest(state, desired.name())
            .orElseThrow(() -> ObjectLookup.notFound(Kind.NODE, desired.name()));
    if (members.isProcessed(node)) {
      throw Rejection.invalid(
          "node " + node.id() + " is defined twice, once by ID and once by hostname");
    }
    if (desired.role() != null && desired.role() != node.role()) {
      checkRole(node, desired.role());
    }
    // An exported manifest can contain the override of an earlier drain.
    Map<String, String> labels = new LinkedHashMap<>(desired.labels());
    labels.remove(BudgetOverride.LABEL);
    change(node, labels, desired.availability(), desired.role(), desired.dedicated());
  }

  /**
   * Allows at most one demotion per request. Swarm's quorum checks consider one manager at a time,
   * so two simultaneous demotions could both pass.
   */
  private void checkRole(Node node, Node.Role role) {
    boolean demoted = role == Node.Role.WORKER;
    if (hasDemotion && demoted) {
      throw Rejection.failedPrecondition(
          "cannot demote %s together with another manager; demote one manager at a time"
              .formatted(node.meta().name()));
    }
    hasDemotion |= demoted;
    ManagerAdmission.checkRole(state, node, role, tx);
  }

  /**
   * Releases a node from the apply set. The labels and the dedication that the set owns are
   * removed; all other settings are kept.
   */
  void release(Node node) {
    change(node, Map.of(), null, null, "");
  }

  private void change(
      Node node,
      Map<String, String> labels,
      Node.@Nullable Availability availability,
      Node.@Nullable Role role,
      String dedicated) {
    Map<String, String> spec = new LinkedHashMap<>();
    if (availability != null) {
      spec.put("availability", lowerCaseName(availability));
    }
    if (role != null) {
      spec.put("role", lowerCaseName(role));
    }
    if (!dedicated.isEmpty()) {
      spec.put(DEDICATED, dedicated);
    }
    boolean keepsDedication = dedicated.isEmpty() && !ownership.ownsAlone(node, DEDICATED);
    Node updated =
        node.withAvailability(availability == null ? node.availability() : availability)
            .withRole(role == null ? node.role() : role)
            .withDedicated(keepsDedication ? node.dedicated() : dedicated)
            .withMeta(node.meta().withLabels(ownership.labels(node, labels)));
    ownership.claim(node, fields(node), FieldOwnership.fields(labels, spec));
    updated = BudgetOverride.revokeIfEnded(node, updated);
    if (updated.equals(node)) {
      tx.reportUnchanged(node);
    } else {
      tx.update(node, updated, false, FieldOwnership.between(fields(node), fields(updated)));
      PinnedTaskWarnings.checkUpdate(state, tx, node, updated);
      tx.event(
          node,
          EventReason.NODE_UPDATED,
          String.join(", ", NodeAdmission.differences(node, updated)));
    }
  }

  private static Map<String, String> fields(Node node) {
    return FieldOwnership.fields(
        node.meta().labels(),
        Map.of(
            "availability",
            lowerCaseName(node.availability()),
            "role",
            lowerCaseName(node.role()),
            DEDICATED,
            node.dedicated()));
  }

  private static String lowerCaseName(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
