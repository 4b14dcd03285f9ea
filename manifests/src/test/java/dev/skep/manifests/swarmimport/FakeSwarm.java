package dev.skep.manifests.swarmimport;

import dev.skep.api.Bytes;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.NormalizeResult;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.Source;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A fake Swarm cluster. It stores the requests of {@code docker stack deploy} and similar commands
 * as object specs, in the form that the Swarm API returns.
 */
final class FakeSwarm {
  /** Fake files whose content is {@code this is <path>}. */
  static final ReferencedFiles FILES = (path, _) -> Bytes.utf8("this is " + path + "\n");

  private final List<Tree> services = new ArrayList<>();
  private final List<Tree> networks = new ArrayList<>();
  private final List<Tree> configs = new ArrayList<>();
  private final List<Tree> secrets = new ArrayList<>();
  private final List<Tree> nodes = new ArrayList<>();
  private final List<Tree> tasks = new ArrayList<>();

  /** Adds the objects that deploying the given Compose file would create. */
  FakeSwarm deploy(String stack, String file) {
    NormalizeResult requests =
        ManifestReader.requests(
            List.of(new Source(stack, file)),
            Environment.of(Map.of()),
            FILES,
            ReadOptions.of(stack, "/"));
    if (!(requests instanceof NormalizeResult.Accepted accepted)) {
      throw new AssertionError(requests.problems());
    }
    Tree bodies = JsonReader.read(JsonWriter.compact(accepted.file()));
    bodies.at("services").items().forEach(spec -> services.add(object(spec)));
    bodies.at("configs").fields().values().forEach(spec -> configs.add(object(spec)));
    bodies.at("secrets").fields().values().forEach(spec -> secrets.add(object(spec)));
    bodies
        .at("networks")
        .fields()
        .values()
        .forEach(network -> networks.add(withSwarmScope(network)));
    return this;
  }

  private static Tree object(Tree spec) {
    return Tree.of(Map.of("ID", Tree.of("id-of-" + spec.at("Name").text()), "Spec", spec));
  }

  private static Tree withSwarmScope(Tree network) {
    return ((Mapping) network).with("Scope", Tree.of("swarm"));
  }

  FakeSwarm service(String spec) {
    services.add(object(JsonReader.read(spec)));
    return this;
  }

  FakeSwarm network(String response) {
    networks.add(withSwarmScope(JsonReader.read(response)));
    return this;
  }

  FakeSwarm config(String spec) {
    configs.add(object(JsonReader.read(spec)));
    return this;
  }

  FakeSwarm node(String hostname, String spec) {
    nodes.add(
        Tree.of(
            Map.of(
                "ID",
                Tree.of("id-of-" + hostname),
                "Description",
                Tree.of(Map.of("Hostname", Tree.of(hostname))),
                "Spec",
                JsonReader.read(spec))));
    return this;
  }

  /** Adds a task of the given service on the given node. */
  FakeSwarm task(String service, String hostname) {
    tasks.add(
        Tree.of(
            Map.of(
                "ServiceID", Tree.of("id-of-" + service),
                "NodeID", Tree.of("id-of-" + hostname),
                "DesiredState", Tree.of("running"))));
    return this;
  }

  /** Returns a copy in which every list is in reverse order. */
  FakeSwarm reversed() {
    FakeSwarm other = new FakeSwarm();
    other.services.addAll(services.reversed());
    other.networks.addAll(networks.reversed());
    other.configs.addAll(configs.reversed());
    other.secrets.addAll(secrets.reversed());
    other.nodes.addAll(nodes.reversed());
    other.tasks.addAll(tasks.reversed());
    return other;
  }

  Map<String, Bytes> importDirectory() {
    return ImportDirectory.of(
        new SwarmSnapshot(
            services,
            networks,
            configs,
            secrets,
            nodes,
            tasks,
            JsonReader.read("{\"DefaultAddrPool\": null, \"SubnetSize\": 24}")));
  }
}
