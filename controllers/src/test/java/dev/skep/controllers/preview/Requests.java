package dev.skep.controllers.preview;

import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import dev.skep.controllers.ClusterFixture;
import java.util.List;
import java.util.Map;

/** Builds the transactions that admission would produce, without committing them. */
final class Requests {
  private Requests() {}

  static List<Mutation> create(String name, long replicas, SpecModifier... modifiers) {
    return Samples.create(SpecModifier.applyAll(Samples.spec(name, replicas), modifiers));
  }

  static List<Mutation> update(ClusterFixture cluster, String name, SpecModifier... modifiers) {
    Service service = cluster.service(name);
    ServiceSpec old = cluster.state().spec(service.id()).orElseThrow();
    ServiceSpec spec = SpecModifier.applyAll(old, modifiers);
    ServiceRevision next =
        ServiceRevision.of(Samples.id(name + " next"), service.id(), service.number() + 1, spec);
    return List.of(
        new Mutation.Put(next),
        new Mutation.Put(
            old.hasSameTaskConfig(spec)
                ? service.updateInPlace(next)
                : service.startRollout(next)));
  }

  static List<Mutation> drain(ClusterFixture cluster, String node) {
    return List.of(new Mutation.Put(cluster.node(node).withAvailability(Node.Availability.DRAIN)));
  }

  static List<Mutation> label(ClusterFixture cluster, String name, Map<String, String> labels) {
    Node node = cluster.node(name);
    return List.of(new Mutation.Put(node.withMeta(node.meta().withLabels(labels))));
  }

  static Transaction transaction(List<Mutation> mutations) {
    return Transaction.of(Samples.id("request"), mutations);
  }
}
