package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Config;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.network.AllocationController;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * A small in-memory cluster with the managers {@code m1} and {@code m2} and a service {@code web}
 * that uses a config.
 */
final class ClusterFixture {
  static final Id M1 = Samples.id("m1");
  static final Id M2 = Samples.id("m2");
  static final Id CONFIG = Samples.id("motd");
  static final String DIGEST = "d1";
  static final Duration LEASE = Duration.ofSeconds(60);

  final InMemoryStore store = new InMemoryStore(M1, InstantSource.system(), Runnable::run);
  private final Random random = new Random(1);

  ClusterFixture() {
    commit(
        new Mutation.Put(withLongLease(Samples.cluster())),
        new Mutation.Put(Samples.node("m1")),
        new Mutation.Put(Samples.node("m2")),
        new Mutation.Put(
            new dev.skep.api.model.Blob(
                Metadata.of(Samples.id("blob"), "", Map.of()), Samples.encrypted("hello"))),
        new Mutation.Put(
            new Config(
                Metadata.of(CONFIG, "motd", Map.of()),
                List.of(new PayloadVersion(DIGEST, Samples.id("blob"), 5)),
                "")));
    commit(Samples.create(withConfig(Samples.spec("web", 3))));
  }

  /** Sets a long lease so that idle sessions do not expire on a busy machine. */
  private static Cluster withLongLease(Cluster cluster) {
    Cluster.Spec spec = cluster.spec();
    return new Cluster(
        cluster.meta(),
        spec.withHeartbeatPeriod(LEASE.dividedBy(spec.missedHeartbeats())),
        cluster.trust());
  }

  private static ServiceSpec withConfig(ServiceSpec spec) {
    ContainerSpec container =
        ContainerSpec.of("web:1")
            .configs(
                List.of(new FileReference("motd", CONFIG, DIGEST, "/motd", "0", "0", 0444, "")))
            .build();
    return spec.withTask(spec.task().withContainer(container));
  }

  CommitResult commit(Mutation... mutations) {
    return commit(List.of(mutations));
  }

  CommitResult commit(List<Mutation> mutations) {
    return store.commit(Transaction.of(Id.random(random), mutations)).toCompletableFuture().join();
  }

  /** Creates the task for a slot and assigns it to a node. */
  Id assign(int slot, Id node) {
    return assign(slot, slot, node).getFirst();
  }

  /** Creates and assigns the tasks for an inclusive range of slots in one commit. */
  List<Id> assign(int from, int to, Id node) {
    List<Mutation> mutations = new ArrayList<>();
    List<Id> tasks = new ArrayList<>();
    IntStream.rangeClosed(from, to)
        .mapToObj(slot -> Samples.task("web", slot))
        .forEach(task -> {
          tasks.add(task.id());
          mutations.add(new Mutation.Put(task));
          mutations.add(new Mutation.AssignTask(task.id(), node, "assigned"));
        });
    commit(mutations);
    return tasks;
  }

  /** Creates a network and a service attached to it, and assigns the service's task to a node. */
  Id assignOnNetwork(String network, Id node) {
    ServiceSpec spec = Samples.spec("db", 1);
    commit(
        new Mutation.Put(
            new Network(
                Metadata.of(Samples.id(network), network, Map.of()),
                new Network.Spec("overlay", false, false, false, Map.of(), List.of()))));
    commit(
        Samples.create(
            spec.withTask(
                spec.task().withNetworks(List.of(new NetworkAttachment(network, List.of()))))));
    Task task = Samples.task("db", 1);
    commit(new Mutation.Put(task));
    allocate();
    commit(new Mutation.AssignTask(task.id(), node, "assigned"));
    allocate();
    return task.id();
  }

  /** Creates the proxy service, and assigns its task to a node. */
  void assignProxy(Id node) {
    commit(Samples.create(ProxyService.spec(Ingress.Spec.DEFAULTS)));
    Service proxy = store.state().serviceByName(ProxyService.NAME).orElseThrow();
    Id task = Samples.id("proxy task");
    commit(
        new Mutation.Put(
            Task.pending(
                task, proxy.id(), proxy.revision(), SlotKey.forNode(node), TaskState.RUNNING)));
    allocate();
    commit(new Mutation.AssignTask(task, node, "assigned"));
  }

  private void allocate() {
    commit(new AllocationController().plan(store.state(), Instant.EPOCH).mutations());
  }

  TaskState stateOf(Id task) {
    return store.state().task(task).map(Task::state).orElseThrow();
  }
}
