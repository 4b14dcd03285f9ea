package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.HostView;
import dev.skep.api.wire.rest.NodeView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Builds the response of the Docker API's {@code nodes/ID} endpoint. */
public final class NodeResponse {
  private static final NodeView.ManagerStatus NO_MANAGER =
      new NodeView.ManagerStatus(false, "", "", "", "");

  private NodeResponse() {}

  /**
   * Returns the response body for a node. Format templates can access the manager status even for a
   * worker.
   */
  public static Mapping of(NodeView.Detail detail) {
    NodeView node = detail.node();
    NodeView.ManagerStatus manager = node.manager() == null ? NO_MANAGER : node.manager();
    return ObjectResponse.of(node.id(), node.version(), node.createdAt(), node.updatedAt())
        .put("Spec.Labels", Tree.ofSortedStringMap(node.labels()))
        .put("Spec.Role", Tree.of(node.role()))
        .put("Spec.Availability", Tree.of(node.availability()))
        .put("Description", description(detail))
        .put("Status.State", Tree.of(node.state()))
        .putIfNotEmpty("Status.Message", Tree.of(node.messageWithConditions()))
        .put("Status.Addr", Tree.of(node.address()))
        .putIfNotEmpty("ManagerStatus.Leader", Tree.of(manager.leader()))
        .putIfNotEmpty("ManagerStatus.Reachability", Tree.of(manager.reachability()))
        .putIfNotEmpty("ManagerStatus.Addr", Tree.of(manager.address()))
        .build();
  }

  private static Mapping description(NodeView.Detail detail) {
    HostView host = detail.node().host();
    String trustRoot = detail.trustRoot();
    JsonObjectBuilder json =
        new JsonObjectBuilder()
            .put("Hostname", Tree.of(host.hostname()))
            .put("Platform.Architecture", Tree.of(host.architecture()))
            .put("Platform.OS", Tree.of(host.os()))
            .put("Resources.NanoCPUs", Tree.of(host.nanoCpus()))
            .put("Resources.MemoryBytes", Tree.of(host.memoryBytes()))
            .putIfNotEmpty(
                "Resources.GenericResources",
                generic(host.genericResources(), host.namedResources()))
            .put("Engine.EngineVersion", Tree.of(host.engineVersion()))
            .putIfNotEmpty("Engine.Labels", Tree.ofSortedStringMap(host.engineLabels()))
            .putIfNotEmpty(
                "Engine.Plugins",
                Tree.of(host.plugins().stream().map(NodeResponse::plugin).toList()));
    return (trustRoot.isEmpty()
            ? json
            : json.put("TLSInfo", TlsInfo.of(trustRoot, detail.issuer())))
        .build();
  }

  /** Returns one entry for each name, and one for each kind of resource that has no names. */
  static Tree generic(Map<String, Long> amounts, Map<String, List<String>> names) {
    List<Mapping> entries = new ArrayList<>();
    new TreeMap<>(amounts)
        .forEach((kind, amount) -> {
          if (names.containsKey(kind)) {
            names
                .get(kind)
                .forEach(name -> entries.add(resource("NamedResourceSpec", kind, Tree.of(name))));
          } else {
            entries.add(resource("DiscreteResourceSpec", kind, Tree.of(amount)));
          }
        });
    return Tree.of(entries);
  }

  private static Mapping resource(String type, String kind, Tree value) {
    return new JsonObjectBuilder()
        .put(type + ".Kind", Tree.of(kind))
        .put(type + ".Value", value)
        .build();
  }

  /** Converts a plugin string of the form {@code type/name} to its Docker API representation. */
  private static Mapping plugin(String plugin) {
    int slash = plugin.indexOf('/');
    return new JsonObjectBuilder()
        .put("Type", Tree.of(plugin.substring(0, Math.max(0, slash))))
        .put("Name", Tree.of(plugin.substring(slash + 1)))
        .build();
  }
}
