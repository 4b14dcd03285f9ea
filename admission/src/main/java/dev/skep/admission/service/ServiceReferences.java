package dev.skep.admission.service;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.network.StackNetworks;
import dev.skep.admission.payload.StackPayloads;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.validation.rules.ServiceRules;
import dev.skep.api.value.Kind;
import java.util.List;

/** Resolves the references in service specs to networks and to versions of secrets and configs. */
public record ServiceReferences(
    StackNetworks networks, StackPayloads secrets, StackPayloads configs) {
  /**
   * Validates a spec and returns it with its references resolved. The request is rejected if the
   * spec is invalid or a referenced object does not exist.
   */
  public ServiceSpec resolve(ServiceSpec spec) {
    Rejection.check("service " + spec.name(), ServiceRules.check(spec));
    ContainerSpec container = spec.task().container();
    ContainerSpec resolved =
        container.toBuilder()
            .secrets(secrets.resolve(container.secrets()))
            .configs(configs.resolve(container.configs()))
            .build();
    for (NetworkAttachment attachment : spec.task().networks()) {
      if (!networks.exists(attachment.network())) {
        throw ObjectLookup.notFound(Kind.NETWORK, attachment.network());
      }
    }
    return spec.withTask(spec.task().withContainer(resolved))
        .mapRouteSecrets(secret -> secrets.resolve(List.of(secret)).getFirst())
        .mapPages(page -> configs.resolve(List.of(page)).getFirst());
  }
}
