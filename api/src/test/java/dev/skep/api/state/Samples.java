package dev.skep.api.state;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.GitCommit;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Factory methods for small, valid test resources. IDs are derived from names, so they are
 * reproducible in failure messages.
 */
public final class Samples {
  private Samples() {}

  public static Id id(String name) {
    return Id.derive(new Id(0, 0), name);
  }

  /** Returns a ready manager node with 4 CPUs and 8 GiB of memory. */
  public static Node node(String name) {
    Node.Description description =
        new Node.Description(
            name,
            "linux",
            "x86_64",
            4_000_000_000L,
            8L << 30,
            Map.of(),
            "20.10.24",
            Map.of(),
            List.of(),
            "docker",
            "0.1.0",
            "",
            List.of(),
            VolumeInventory.EMPTY,
            null,
            false,
            null,
            0,
            null,
            0,
            Map.of(),
            null);
    return new Node(
        Metadata.of(id(name), name, Map.of()),
        Node.Role.MANAGER,
        Node.Availability.ACTIVE,
        description,
        new Node.Manager("10.0.0.1:2377", "10.0.0.1:2378"),
        new Node.Status(Node.State.READY, "", "10.0.0.1"),
        null,
        null,
        "");
  }

  public static ServiceSpec spec(String name, long replicas, PublishedPort... ports) {
    TaskSpec task =
        new TaskSpec(
            ContainerSpec.of("web:1").build(),
            TaskSpec.Resources.none(),
            TaskSpec.RestartPolicy.defaults(),
            TaskSpec.Placement.unconstrained(),
            List.of(),
            0,
            IsolationPolicy.keep());
    return new ServiceSpec(
        name,
        Map.of(),
        task,
        new Mode.Replicated(replicas),
        UpdatePolicy.defaults(),
        UpdatePolicy.defaults(),
        new ServiceSpec.Endpoint(ServiceSpec.Endpoint.ResolutionMode.VIP, List.of(ports)),
        List.of());
  }

  /** Returns the mutations that create a service and its first revision. */
  public static List<Mutation> create(ServiceSpec spec) {
    Id service = id(spec.name());
    ServiceRevision revision = ServiceRevision.of(id(spec.name() + "@1"), service, 1, spec);
    return List.of(
        new Mutation.Put(revision),
        new Mutation.Put(
            Service.create(Metadata.of(service, spec.name(), spec.labels()), revision.id())));
  }

  /** Returns a pending task of the service's first revision. */
  public static Task task(String service, int slot) {
    return Task.pending(
        id(service + "." + slot), id(service), id(service + "@1"), slot, TaskState.RUNNING);
  }

  public static SealedValue encrypted(String text) {
    return new SealedValue(id("key"), Bytes.utf8("w"), Bytes.utf8("n"), Bytes.utf8(text));
  }

  public static Cluster cluster() {
    return new Cluster(
        Metadata.of(id("cluster"), Cluster.NAME, Map.of()),
        Cluster.Spec.defaults(),
        new Cluster.Trust("PEM", encrypted("ca"), encrypted("worker"), encrypted("manager")));
  }

  /** Returns a Git source with the default settings that has not synced yet. */
  public static GitSource source(String name) {
    return GitSource.of(
        Metadata.of(id(name), name, Map.of()),
        GitSourceSpec.of("https://git.example/" + name + ".git", name));
  }

  /** Returns the first sync of a source, which waits for no services. */
  public static GitSync sync(RolloutOutcome outcome) {
    GitCommit commit = new GitCommit("1a2b3c4d".repeat(5), "anna", "Add the shop");
    return new GitSync(
        1,
        commit,
        1,
        false,
        Instant.EPOCH,
        0,
        "digest",
        outcome,
        "",
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        Duration.ZERO,
        "");
  }

  /** Returns a backup of the given volumes that runs only on request. */
  public static ScheduledBackup backup(String name, String... volumes) {
    return ScheduledBackup.of(
        Metadata.of(id(name), name, Map.of()),
        BackupSpec.of(BackupSpec.Repository.of("/backups", "password"))
            .withVolumes(List.of(volumes)));
  }
}
