package dev.skep.server.daemon;

import dev.skep.admission.access.AccessReview;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.runtime.Speculation;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The {@link WarmUp} of a manager. It passes a service through admission, the controllers, and the
 * Raft log's codec. It uses a private state with one node, and has no access to the real cluster.
 */
final class SampleDeployment {
  private static final Id NODE = new Id(0, 1);
  private static final Instant NOW = Instant.EPOCH;
  private static final String SERVICE =
      """
      {"Name": "sample", "Mode": {"Replicated": {"Replicas": 2}},
       "TaskTemplate": {"ContainerSpec": {
         "Image": "sample:1", "Env": ["A=1"], "Healthcheck": {"Test": ["CMD", "true"]}}}}\
      """;

  private SampleDeployment() {}

  /** Deploys the service, and returns the state in which its tasks are running. */
  static ClusterState run() {
    Speculation cluster = new Speculation(ClusterState.EMPTY, NOW);
    cluster.commit(List.of(new Mutation.Put(node())));
    Request request = new Request(Id.derive(NODE, "request"), NOW, "sample");
    AdmittedRequest admitted = ServiceAdmission.create(cluster.state(), request, service());
    List<Mutation> mutations =
        new ArrayList<>(
            AccessReview.of(cluster.state(), Access.ADMIN, admitted).transaction().mutations());
    cluster.commit(mutations);
    cluster.settle(() -> true);

    ClusterState state = cluster.state();
    state.services().forEach(new ClusterHealth(state, NOW)::of);
    state
        .tasksOnNode(NODE)
        .forEach(task -> {
          mutations.add(new Mutation.Put(task));
          mutations.add(new Mutation.AssignTask(task.id(), NODE, "", List.of()));
          mutations.add(new Mutation.ReportTask(task.id(), NODE, task.status()));
        });
    StoreCodec.decodeEntry(
        StoreCodec.encode(new LogEntry(Transaction.of(request.transaction(), mutations), NOW)));
    return state;
  }

  private static Node node() {
    Node.Description host = Node.Description.unknown("sample");
    return NodeAdmission.nodeOf(
            new NewNode(NODE, Node.Role.WORKER, Node.Availability.ACTIVE, host, Optional.empty()))
        .withStatus(Node.Status.ready("127.0.0.1", 0));
  }

  private static ServiceSpec service() {
    return ServiceCodec.read(
        (Mapping) JsonReader.read(SERVICE),
        (_, _, key, problem) -> {
          throw new IllegalStateException("invalid field " + key + ": " + problem);
        });
  }
}
