package dev.skep.server.ops;

import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.volume.VolumeTransfer;
import dev.skep.server.leader.webhook.NotificationTester;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Principal;
import dev.skep.server.ops.containers.TerminalHangup;
import dev.skep.server.ops.daemons.NodeApiClient;
import dev.skep.server.ops.encryption.KeyOperations;
import dev.skep.server.ops.git.GitSourceOperations;
import dev.skep.server.ops.identity.TokenOperations;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.images.ImageOperations;
import dev.skep.server.ops.images.TagOperations;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.membership.CaOperations;
import dev.skep.server.ops.membership.NodeOperations;
import dev.skep.server.ops.membership.SwarmOperations;
import dev.skep.server.ops.network.NetworkCheckOperations;
import dev.skep.server.ops.network.NetworkChecker;
import dev.skep.server.ops.stacks.AutoscaleOperations;
import dev.skep.server.ops.stacks.JobOperations;
import dev.skep.server.ops.stacks.RebalanceOperations;
import dev.skep.server.ops.stacks.ResourceOperations;
import dev.skep.server.ops.stacks.RollbackImageCheck;
import dev.skep.server.ops.stacks.ServiceOperations;
import dev.skep.server.ops.stacks.StackOperations;
import dev.skep.server.ops.status.LostImageChecker;
import dev.skep.server.ops.status.NodeChecker;
import dev.skep.server.ops.usage.ClusterUsage;
import dev.skep.server.ops.usage.UsageOperations;
import dev.skep.server.ops.volumes.BackupOperations;
import dev.skep.server.ops.volumes.DrainOperations;
import dev.skep.server.ops.volumes.VolumeOperations;
import dev.skep.server.ops.watch.ObjectFeed;
import io.vertx.core.Vertx;
import java.time.InstantSource;

/**
 * All use cases of the daemon for one principal, grouped by the kind of object that they act on.
 */
public record Operations(
    ReadOperations reads,
    SwarmOperations swarm,
    CaOperations ca,
    NodeOperations nodes,
    ServiceOperations services,
    RebalanceOperations rebalancing,
    StackOperations stacks,
    ResourceOperations resources,
    VolumeOperations volumes,
    DrainOperations drains,
    ImageOperations images,
    TagOperations tags,
    BackupOperations backups,
    ContainerOperations containers,
    UsageOperations usage,
    AutoscaleOperations autoscale,
    StatusOperations status,
    AuditOperations audit,
    TokenOperations tokens,
    GitSourceOperations git,
    KeyOperations keys,
    RouteOperations routes,
    TrafficOperations traffic,
    JobOperations jobs,
    NotificationOperations notifications,
    NetworkCheckOperations networkCheck) {

  /** Provides the operations of a node to its clients. */
  @FunctionalInterface
  public interface Factory {
    /**
     * Returns operations that check the principal's permissions on each call. Use them for one
     * request, because they collect the details of its audit record.
     */
    Operations forPrincipal(Principal principal);
  }

  /** Creates the factory for a node, with the caches and feeds that all principals share. */
  public static Factory factory(
      Vertx vertx,
      NodeLifecycle lifecycle,
      ImageLookup images,
      GitClient git,
      ClusterLogs logs,
      NodeEndpoints endpoints,
      VolumeTransfer transfer,
      InstantSource clock) {
    ObjectFeed objects = new ObjectFeed(vertx, clock);
    TerminalHangup terminalHangup = new TerminalHangup(vertx);
    NodeApiClient daemons = new NodeApiClient(vertx, endpoints.daemons());
    ClusterUsage usage = new ClusterUsage(daemons, clock);
    NetworkChecker networkChecker = new NetworkChecker(daemons);
    NodeChecker nodeChecker = new NodeChecker(daemons, clock);
    LostImageChecker lostImages = new LostImageChecker(endpoints.images(), clock);
    RollbackImageCheck rollbackImages = new RollbackImageCheck(endpoints.images());
    ImageOperations.Limits imageLimits = new ImageOperations.Limits();
    TagOperations.Checks tagChecks = new TagOperations.Checks(images.tags(), clock);
    NotificationTester tester = new NotificationTester(vertx, endpoints.httpProxy(), clock);
    return principal -> {
      Authorizer authorizer = new Authorizer(lifecycle, principal);
      VolumeOperations volumes =
          new VolumeOperations(authorizer, endpoints.volumes(), daemons, clock);
      return new Operations(
          new ReadOperations(authorizer, logs, objects, endpoints.localEngine()),
          new SwarmOperations(authorizer),
          new CaOperations(authorizer),
          new NodeOperations(authorizer),
          new ServiceOperations(authorizer, images, rollbackImages),
          new RebalanceOperations(authorizer),
          new StackOperations(authorizer, images, rollbackImages, logs, endpoints.httpProxy()),
          new ResourceOperations(authorizer, images),
          volumes,
          new DrainOperations(authorizer, volumes, transfer),
          new ImageOperations(authorizer, endpoints.images(), imageLimits, clock),
          new TagOperations(authorizer, tagChecks),
          new BackupOperations(authorizer, endpoints.volumes()),
          new ContainerOperations(authorizer, endpoints, terminalHangup),
          new UsageOperations(authorizer, usage, endpoints.images().local(), clock),
          new AutoscaleOperations(authorizer, daemons, clock),
          new StatusOperations(authorizer, nodeChecker, lostImages, endpoints.httpProxy(), clock),
          new AuditOperations(authorizer, daemons),
          new TokenOperations(authorizer),
          new GitSourceOperations(authorizer, git, images),
          new KeyOperations(authorizer),
          new RouteOperations(authorizer, daemons),
          new TrafficOperations(authorizer, daemons),
          new JobOperations(authorizer),
          new NotificationOperations(authorizer, daemons, tester),
          new NetworkCheckOperations(authorizer, networkChecker));
    };
  }
}
