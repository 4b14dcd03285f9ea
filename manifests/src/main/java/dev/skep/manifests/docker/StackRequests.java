package dev.skep.manifests.docker;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Sequence;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.tree.Problems;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The requests that {@code docker stack deploy} sends to a manager to create networks, secrets,
 * configs and services.
 *
 * <p>A service references secrets and configs by ID, but only a manager can assign IDs. These
 * requests therefore use placeholders: the name prefixed with {@code SEC-} or {@code CFG-}.
 *
 * @param at the position of the start of the file
 * @param networks the networks that services attach to, sorted by their key in the file
 * @param secrets the secrets, sorted by their key in the file
 * @param configs the configs, sorted by their key in the file
 * @param services the service requests, keyed by the service's name in the file
 */
public record StackRequests(
    Position at,
    List<DeclaredResource> networks,
    List<DeclaredResource> secrets,
    List<DeclaredResource> configs,
    SortedMap<String, Mapping> services) {

  /**
   * Builds the requests for a stack.
   *
   * @param namespace the stack's namespace
   * @param file the merged file in long syntax
   * @param files reads the contents of secrets and configs
   * @param dialect determines whether to also convert the Compose Specification keys that the API
   *     supports but the Docker CLI ignores or does not recognize
   * @param problems collects errors; the result must not be used if there are any
   */
  public static StackRequests of(
      Namespace namespace,
      Mapping file,
      ReferencedFiles files,
      Dialect dialect,
      Problems problems) {
    Fields all = new Fields(file, problems);
    NetworkBodies networks = new NetworkBodies(namespace, all.within("networks"), dialect);
    PayloadBodies secrets = PayloadBodies.secrets(namespace, all.within("secrets"), files);
    PayloadBodies configs = PayloadBodies.configs(namespace, all.within("configs"), files);
    MountBodies mounts = new MountBodies(namespace, all.within("volumes"), dialect);
    ServiceBody service = new ServiceBody(namespace, networks, mounts, secrets, configs, dialect);
    Fields definitions = all.within("services");
    SortedMap<String, Mapping> services = new TreeMap<>();
    for (String name : new TreeSet<>(definitions.mapping().entries().keySet())) {
      services.put(name, service.build(name, definitions.within(name)));
      if (dialect.appliesAllKeys()) {
        secrets.addRouteReferences(definitions.within(name));
        configs.addRouteReferences(definitions.within(name));
      }
    }
    return new StackRequests(
        file.position(), networks.used(), secrets.required(), configs.required(), services);
  }

  /**
   * Returns the requests as a mapping with the keys {@code networks}, {@code secrets}, {@code
   * configs} and {@code services}.
   */
  public Mapping asMapping() {
    return BodyBuilder.at(at)
        .set("networks", byName(networks))
        .set("secrets", byName(secrets))
        .set("configs", byName(configs))
        .set("services", new Sequence(at, List.copyOf(services.values())))
        .build();
  }

  private Mapping byName(List<DeclaredResource> all) {
    SortedMap<String, Mapping> requests = new TreeMap<>();
    all.forEach(each -> each.request().ifPresent(request -> requests.put(each.name(), request)));
    BodyBuilder result = BodyBuilder.at(at);
    requests.forEach(result::set);
    return result.build();
  }
}
