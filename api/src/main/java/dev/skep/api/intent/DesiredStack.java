package dev.skep.api.intent;

import dev.skep.api.Withers;
import dev.skep.api.model.ServiceSpec;
import java.util.List;

/**
 * A stack as declared in its files. All names are fully qualified: the stack's services, networks,
 * secrets, and configs already have the stack prefix and the namespace label.
 *
 * @param name the stack's name
 * @param manifest the resolved manifest as JSON, which is stored with the stack; empty if nothing
 *     will be stored
 * @param services the stack's services
 * @param networks the networks that the services attach to
 * @param secrets the secrets that the services refer to
 * @param configs the configs that the services refer to
 * @param unsetValues the values in the files whose variables are not set
 */
@Withers
public record DesiredStack(
    String name,
    String manifest,
    List<ServiceSpec> services,
    List<DesiredNetwork> networks,
    List<DesiredPayload> secrets,
    List<DesiredPayload> configs,
    List<UnsetValue> unsetValues)
    implements DesiredObject, DesiredStackBuilder.With {
  public DesiredStack {
    services = List.copyOf(services);
    networks = List.copyOf(networks);
    secrets = List.copyOf(secrets);
    configs = List.copyOf(configs);
    unsetValues = List.copyOf(unsetValues);
  }

  /** Creates a stack that lacks no variables. */
  public DesiredStack(
      String name,
      String manifest,
      List<ServiceSpec> services,
      List<DesiredNetwork> networks,
      List<DesiredPayload> secrets,
      List<DesiredPayload> configs) {
    this(name, manifest, services, networks, secrets, configs, List.of());
  }

  @Override
  public ManifestKind kind() {
    return ManifestKind.STACK;
  }
}
