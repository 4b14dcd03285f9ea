package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Restores a removed stack by applying its copy as the desired state. */
record StackRestore(ClusterState state, TransactionBuilder tx, RemovedStack copy) {
  /**
   * Adds the changes to the transaction. The request is rejected if an external network, secret or
   * config no longer exists, or if another object has taken one of the names.
   */
  void apply() {
    DesiredStack desired =
        new DesiredStack(
            copy.meta().name(),
            copy.manifest(),
            copy.services().stream().map(this::withoutDeletedVersions).toList(),
            copy.networks().stream()
                .map(part -> new DesiredNetwork(part.name(), part.labels(), false, part.spec()))
                .toList(),
            payloads(copy.secrets()),
            payloads(copy.configs()));
    if (copy.ttl() != null && ExpiryRules.current(state, desired.name()).isEmpty()) {
      tx.warn(
          new AdmissionWarning(
              ChangeRisk.STACK_EXPIRES,
              "stack %s expires again, and the volumes that were deleted with it are not restored"
                  .formatted(desired.name()),
              false));
    }
    new StackTransition(state, tx, desired, true, false, List.of())
        .restore(new StagedPayloads(versions(copy.secrets()), versions(copy.configs())), copy);
  }

  /** Returns a spec that refers by name to the secrets and configs whose versions were deleted. */
  private ServiceSpec withoutDeletedVersions(ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    return spec.withTask(
            spec.task()
                .withContainer(
                    container.toBuilder()
                        .secrets(withoutDeletedVersions(Kind.SECRET, container.secrets()))
                        .configs(withoutDeletedVersions(Kind.CONFIG, container.configs()))
                        .build()))
        .mapRouteSecrets(file -> withoutDeletedVersions(Kind.SECRET, List.of(file)).getFirst())
        .mapPages(file -> withoutDeletedVersions(Kind.CONFIG, List.of(file)).getFirst());
  }

  private List<FileReference> withoutDeletedVersions(Kind kind, List<FileReference> files) {
    return files.stream()
        .map(file ->
            Optional.ofNullable(file.object())
                    .flatMap(object -> state.payload(kind, object))
                    .flatMap(payload -> payload.version(file.digest()))
                    .isPresent()
                ? file
                : file.withObject(null).withDigest(""))
        .toList();
  }

  private static List<DesiredPayload> payloads(List<RemovedStack.Content> contents) {
    return contents.stream()
        .map(content -> new DesiredPayload(content.name(), content.labels(), false, Bytes.EMPTY))
        .toList();
  }

  private static Map<String, PayloadVersion> versions(List<RemovedStack.Content> contents) {
    return contents.stream()
        .collect(Collectors.toMap(RemovedStack.Content::name, RemovedStack.Content::version));
  }
}
