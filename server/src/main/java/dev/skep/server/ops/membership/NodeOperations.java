package dev.skep.server.ops.membership;

import dev.skep.admission.decision.Consent;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.gitsync.DriftWarnings;
import dev.skep.admission.node.FeatureLevelAdmission;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeRename;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.api.model.Node;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ClusterVersionView;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.view.InfoViews;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Changes the cluster's nodes, which are identified by ID, ID prefix or hostname. */
public final class NodeOperations {
  private final Authorizer authorizer;

  public NodeOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /**
   * Changes a node's role, availability or individual labels.
   *
   * @param dryRun whether to report the changes without applying them
   * @param force whether to accept that a running service is left without an eligible node
   * @param ignoreBudget whether the drain ignores disruption budgets
   */
  public CompletionStage<ChangeReport> update(
      String ref, NodeUpdate update, boolean dryRun, boolean force, boolean ignoreBudget) {
    return authorizer
        .change()
        .withForce(force)
        .commitOrPreview(
            dryRun,
            (state, request) -> {
              requireLabels(ObjectLookup.node(state, ref), update.labelsToRemove());
              return DriftWarnings.addTo(
                  state, NodeAdmission.update(state, request, ref, update, ignoreBudget));
            },
            List.of());
  }

  /**
   * Rejects the removal of a label that does not exist, as Docker Swarm does, because it is most
   * likely a typo.
   */
  private static void requireLabels(Node node, List<String> keys) {
    for (String key : keys) {
      if (!node.meta().labels().containsKey(key)) {
        throw Rejection.invalid("key " + key + " doesn't exist in node's labels");
      }
    }
  }

  /**
   * Replaces a node's role, availability and labels, provided that it still has the given version.
   * A change that needs consent is rejected, because the Docker API cannot give it.
   */
  public CompletionStage<?> replace(
      String ref,
      long version,
      Node.Role role,
      Node.Availability availability,
      Map<String, String> labels) {
    return authorizer
        .change()
        .withAdvice(needed -> "repeat it with 'skep node update %s'".formatted(needed.flags()))
        .commit((state, request) -> {
          Node node = ObjectLookup.node(state, ref);
          OperationException.requireVersion(node, version);
          List<String> removed =
              node.meta().labels().keySet().stream()
                  .filter(label -> !labels.containsKey(label))
                  .toList();
          return NodeAdmission.update(
              state,
              request,
              node.id().toString(),
              new NodeUpdate(Optional.of(role), Optional.of(availability), labels, removed));
        });
  }

  /** Renames a node. Without consent, no service may depend on either name. */
  public CompletionStage<ChangeReport> rename(String ref, String name, Consent consent) {
    return authorizer
        .change()
        .withConsent(consent)
        .commit((state, request) -> NodeRename.admit(state, request, ref, name));
  }

  /** Removes a node. Without force, the node must be down. */
  public CompletionStage<ChangeReport> remove(String ref, Consent consent, boolean ignoreBudget) {
    boolean force = consent.force();
    return authorizer
        .change()
        .withConsent(consent)
        .withAdvice(needed ->
            "run 'skep node rm %s %s'"
                .formatted(new Consent(force || needed.force(), needed.volumes()).flags(), ref))
        .commit((state, request) -> NodeAdmission.remove(state, request, ref, force, ignoreBudget));
  }

  /** Raises the cluster's feature level to that of its nodes, which prevents a downgrade. */
  public CompletionStage<ClusterVersionView> finalizeUpgrade() {
    return authorizer
        .change()
        .submit(FeatureLevelAdmission::raise)
        .thenApply(result -> InfoViews.versions(result.committed().state()));
  }

  /** Holds or resumes the automatic finalization of an upgrade. */
  public CompletionStage<ClusterVersionView> holdFinalization(boolean held) {
    return authorizer
        .change()
        .submit((state, request) -> FeatureLevelAdmission.hold(state, request, held))
        .thenApply(result -> InfoViews.versions(result.committed().state()));
  }

  /** Announces that skepd on a node will restart, or ends that announcement. */
  public CompletionStage<ChangeReport> setRestarting(String ref, boolean restarting) {
    return authorizer
        .change()
        .commitOrPreview(
            false,
            (state, request) -> NodeAdmission.setRestarting(state, request, ref, restarting),
            List.of());
  }
}
