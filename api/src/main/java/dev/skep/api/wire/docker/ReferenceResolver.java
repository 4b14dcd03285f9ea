package dev.skep.api.wire.docker;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Translates the references in a service spec between the model and Swarm's JSON format. The model
 * refers to a network by name, and to a secret or config by ID and version digest. Swarm refers to
 * all of them by ID, and its secrets and configs are immutable.
 */
public final class ReferenceResolver {
  private ReferenceResolver() {}

  /**
   * Replaces network names with IDs for a Docker API response. Names that are not cluster networks
   * are left unchanged. File references lose the fields that Swarm does not have.
   */
  public static ServiceSpec toSwarm(ClusterState state, ServiceSpec spec) {
    return spec.withTask(toSwarm(state, spec.task()));
  }

  static TaskSpec toSwarm(ClusterState state, TaskSpec task) {
    ContainerSpec container = task.container();
    return mapNetworks(
        task.withContainer(
            container
                .withSecrets(withoutVersions(container.secrets()))
                .withConfigs(withoutVersions(container.configs()))),
        name -> state.idByName(Kind.NETWORK, name).map(Id::toString).orElse(name));
  }

  private static List<FileReference> withoutVersions(List<FileReference> files) {
    return files.stream()
        .map(file ->
            file.withDigest("").withTemplateDriver("").withArchive(false).withFillsVolume(""))
        .toList();
  }

  /**
   * Resolves the references in a spec received from a Swarm client.
   *
   * @param current the service's current spec, or empty for a new service. Unchanged file
   *     references keep their version, and network attachments keep their static address.
   */
  public static ServiceSpec toModel(
      ClusterState state, ServiceSpec spec, Optional<ServiceSpec> current) {
    TaskSpec resolved = mapNetworks(spec.task(), target -> networkName(state, target));
    TaskSpec existing = current.orElse(ServiceCodec.DEFAULTS).task();
    List<NetworkAttachment> networks =
        resolved.networks().stream()
            .map(item -> preserveAddress(item, existing.networks()))
            .toList();
    ContainerSpec requested = resolved.container();
    ContainerSpec container =
        requested
            .withSecrets(preserveVersions(requested.secrets(), existing.container().secrets()))
            .withConfigs(preserveVersions(requested.configs(), existing.container().configs()));
    return spec.withTask(resolved.withNetworks(networks).withContainer(container));
  }

  /** Preserves an attachment's static address, which Swarm clients do not send. */
  private static NetworkAttachment preserveAddress(
      NetworkAttachment attachment, List<NetworkAttachment> existing) {
    return attachment.address() != null
        ? attachment
        : existing.stream()
            .filter(item -> item.network().equals(attachment.network()))
            .findFirst()
            .map(item ->
                new NetworkAttachment(attachment.network(), attachment.aliases(), item.address()))
            .orElse(attachment);
  }

  private static List<FileReference> preserveVersions(
      List<FileReference> all, List<FileReference> current) {
    return all.stream()
        .map(file -> file.digest().isEmpty() ? preserveVersion(file, current) : file)
        .toList();
  }

  private static FileReference preserveVersion(FileReference file, List<FileReference> current) {
    Optional<FileReference> existing =
        current.stream()
            .filter(item -> item.object() != null && Objects.equals(item.object(), file.object()))
            .findFirst();
    return file.withObject(existing.map(FileReference::object).orElse(null))
        .withDigest(existing.map(FileReference::digest).orElse(""))
        .withArchive(existing.map(FileReference::archive).orElse(file.archive()))
        .withFillsVolume(existing.map(FileReference::fillsVolume).orElse(file.fillsVolume()))
        .withTemplateDriver(
            existing.map(FileReference::templateDriver).orElse(file.templateDriver()));
  }

  /** Resolves a network reference, which clients can specify by ID or by name. */
  private static String networkName(ClusterState state, String target) {
    return Id.tryParse(target)
        .flatMap(state::network)
        .map(found -> found.meta().name())
        .orElse(target);
  }

  private static TaskSpec mapNetworks(TaskSpec task, UnaryOperator<String> name) {
    return task.withNetworks(
        task.networks().stream()
            .map(attachment ->
                new NetworkAttachment(
                    name.apply(attachment.network()), attachment.aliases(), attachment.address()))
            .toList());
  }
}
