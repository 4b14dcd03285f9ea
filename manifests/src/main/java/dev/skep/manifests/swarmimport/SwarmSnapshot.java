package dev.skep.manifests.swarmimport;

import dev.skep.api.Bytes;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.docker.Namespace;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A snapshot of the user-created resources in a swarm, as returned by a manager through the Docker
 * Engine API, version 1.41 or later.
 *
 * @param services the response of {@code GET /services}
 * @param networks the response of {@code GET /networks}, plus any other networks that services
 *     reference
 * @param configs the response of {@code GET /configs}
 * @param secrets the response of {@code GET /secrets}, which does not include secret data
 * @param nodes the response of {@code GET /nodes}
 * @param tasks the response of {@code GET /tasks}
 * @param cluster the response of {@code GET /swarm}
 */
public record SwarmSnapshot(
    List<Tree> services,
    List<Tree> networks,
    List<Tree> configs,
    List<Tree> secrets,
    List<Tree> nodes,
    List<Tree> tasks,
    Tree cluster) {
  private static final String STACK_LABELS = "com.docker.stack.";

  public SwarmSnapshot {
    services = List.copyOf(services);
    networks = List.copyOf(networks);
    configs = List.copyOf(configs);
    secrets = List.copyOf(secrets);
    nodes = List.copyOf(nodes);
    tasks = List.copyOf(tasks);
  }

  /** Returns a copy with the given secrets. */
  public SwarmSnapshot withSecrets(List<Tree> newSecrets) {
    return new SwarmSnapshot(services, networks, configs, newSecrets, nodes, tasks, cluster);
  }

  /** Finds a network by ID or by name, since services can use either. */
  Optional<Tree> network(String reference) {
    return networks.stream()
        .filter(network ->
            network.at("Id").text().equals(reference)
                || network.at("Name").text().equals(reference))
        .findFirst();
  }

  /** Finds the spec of the config with the given name. */
  Optional<Tree> config(String name) {
    return configs.stream()
        .map(config -> config.at("Spec"))
        .filter(spec -> spec.at("Name").text().equals(name))
        .findFirst();
  }

  /** Finds a node by ID. */
  Optional<Tree> node(String id) {
    return nodes.stream().filter(node -> node.at("ID").text().equals(id)).findFirst();
  }

  /**
   * Finds a node that hosts one of the service's tasks. Only tasks whose desired state is running
   * are considered.
   */
  Optional<Tree> nodeOf(String service) {
    return services.stream()
        .filter(it -> it.at("Spec").at("Name").text().equals(service))
        .flatMap(it -> tasks.stream().filter(task -> task.at("ServiceID").equals(it.at("ID"))))
        .filter(task -> task.at("DesiredState").text().equals("running"))
        .flatMap(task -> node(task.at("NodeID").text()).stream())
        .findFirst();
  }

  static String hostname(Tree node) {
    return node.at("Description").at("Hostname").text();
  }

  /**
   * Returns the stack name from a resource's labels, or an empty string if the resource does not
   * belong to a stack.
   */
  static String stackOf(Tree resource) {
    return resource.at("Labels").at(Namespace.LABEL).text();
  }

  /**
   * Returns a resource's user-defined labels, without the labels that {@code docker stack} adds.
   */
  static Map<String, String> labels(Tree resource) {
    Map<String, String> labels = new TreeMap<>(resource.at("Labels").stringMap());
    labels.keySet().removeIf(name -> name.startsWith(STACK_LABELS));
    return labels;
  }

  /** Returns the decoded content of a config. */
  static Bytes content(Tree config) {
    return Bytes.of(Base64.getDecoder().decode(config.at("Data").text()));
  }
}
