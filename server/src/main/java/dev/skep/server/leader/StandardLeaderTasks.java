package dev.skep.server.leader;

import dev.skep.api.Id;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.RetainedImages;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.api.wire.rest.RouteTrafficView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.controllers.Observations;
import dev.skep.server.cluster.dispatcher.ImageProvider;
import dev.skep.server.cluster.membership.BackgroundTasks;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.alert.AlertTask;
import dev.skep.server.leader.alert.ProblemSource;
import dev.skep.server.leader.alert.QuorumOutageReporter;
import dev.skep.server.leader.autoscale.AutoscaleTask;
import dev.skep.server.leader.autoscale.LoadSource;
import dev.skep.server.leader.backup.BackupTask;
import dev.skep.server.leader.certificate.CertificateTask;
import dev.skep.server.leader.git.GitSyncTask;
import dev.skep.server.leader.git.SourceSynchronizer;
import dev.skep.server.leader.identity.SessionTask;
import dev.skep.server.leader.image.ClusterImages;
import dev.skep.server.leader.image.ImageConnector;
import dev.skep.server.leader.image.ImageReplicationTask;
import dev.skep.server.leader.image.ImageTransferTask;
import dev.skep.server.leader.rollout.ErrorRateTask;
import dev.skep.server.leader.rollout.RouteHealthTask;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.tag.ImageUpdateTask;
import dev.skep.server.leader.tag.TagRegistry;
import dev.skep.server.leader.upgrade.FinalizationTask;
import dev.skep.server.leader.volume.DivergedCopyTask;
import dev.skep.server.leader.volume.FailoverTask;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.RetainedRoundTask;
import dev.skep.server.leader.volume.RoundCommitTask;
import dev.skep.server.leader.volume.StandbyCopies;
import dev.skep.server.leader.volume.StandbyTask;
import dev.skep.server.leader.volume.VolumeCaptures;
import dev.skep.server.leader.volume.VolumeCleanupTask;
import dev.skep.server.leader.volume.VolumeMoveTask;
import dev.skep.server.leader.volume.VolumeTransfer;
import dev.skep.server.leader.webhook.CommitStatusTask;
import dev.skep.server.leader.webhook.HeartbeatTask;
import dev.skep.server.leader.webhook.NotificationTask;
import dev.skep.server.metrics.MetricGroup;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The list of all background tasks, and what they need from the daemon.
 *
 * @param vertx the Vert.x instance for webhook requests
 * @param httpProxy selects the proxy for webhook receivers and ACME servers
 * @param volumes connects a manager to the volumes of any node
 * @param transfer copies volumes between any two nodes
 * @param captures takes local copies of the volumes of any node
 * @param standbyCopies operates on the standby copies of any node
 * @param images connects a manager to the images of any node
 * @param tags checks the image tags that services follow
 * @param gitSync applies the commits of Git sources
 * @param load measures the load of autoscaled services, and the error rates of updates and routes
 * @param problems provides the problems that cause alerts
 * @param lastQuorum the file that records when this manager last had a quorum
 * @param metrics the registry for the metrics of the tasks
 * @param random a thread-safe, cryptographically strong generator
 */
public record StandardLeaderTasks(
    Vertx vertx,
    HttpProxySettings httpProxy,
    NodeVolumes.Connector volumes,
    VolumeTransfer transfer,
    VolumeCaptures captures,
    StandbyCopies standbyCopies,
    ImageConnector images,
    TagRegistry tags,
    SourceSynchronizer.Factory gitSync,
    LoadSource load,
    Supplier<ProblemSource> problems,
    Path lastQuorum,
    PrometheusRegistry metrics,
    RandomGenerator random)
    implements BackgroundTasks.Factory {

  @Override
  public BackgroundTasks start(
      Id node, ClusterAccess cluster, InstantSource clock, Function<ClusterState, Backup> export) {
    AutoscaleTask autoscaler = new AutoscaleTask(load, clock);
    RouteHealthTask routes = new RouteHealthTask(load::recentRequests, clock);
    NotificationTask notifications = new NotificationTask(vertx, httpProxy, clock);
    HeartbeatTask heartbeats = new HeartbeatTask(vertx, httpProxy, clock, System::nanoTime);
    CommitStatusTask statuses = new CommitStatusTask(vertx, httpProxy, clock);
    VolumeMoveTask moves = new VolumeMoveTask(volumes, transfer, standbyCopies);
    ImageReplicationTask replication = new ImageReplicationTask(images, clock);
    ImageTransferTask transfers = new ImageTransferTask(images, replication::requestCheck);
    LeaderTaskRunner runner =
        new LeaderTaskRunner(
            cluster,
            List.of(
                new AlertTask(problems, clock),
                autoscaler,
                new BackupTask(volumes, captures, new BackupTask.Manager(node, clock, export)),
                new CertificateTask(node, volumes, httpProxy, clock, random),
                statuses,
                new DivergedCopyTask(standbyCopies, captures),
                new ErrorRateTask(load::updates, clock),
                new FailoverTask(volumes, standbyCopies),
                new FinalizationTask(clock),
                new GitSyncTask(gitSync, clock),
                heartbeats,
                new ImageUpdateTask(tags, clock),
                replication,
                transfers,
                notifications,
                new SessionTask(httpProxy, clock),
                new StandbyTask(volumes, transfer, captures, standbyCopies, clock),
                new RetainedRoundTask(volumes, standbyCopies),
                new RoundCommitTask(standbyCopies),
                routes,
                new VolumeCleanupTask(volumes),
                moves),
            metrics);
    QuorumOutageReporter outages = QuorumOutageReporter.start(node, cluster, lastQuorum);
    MetricGroup gauges = new MetricGroup(metrics);
    gauges.addCallback(() ->
        cluster.store().leadership().view().leader().filter(node::equals).isPresent()
            ? replication.metrics()
            : List.of());
    return new BackgroundTasks() {
      @Override
      public ImageProvider images() {
        return transfers;
      }

      @Override
      public List<PushedImage> imagesLostWithout(Id leaving) throws InterruptedException {
        if (RetainedImages.of(cluster.store().state()).noneMatch(PushedImage::matches)) {
          return List.of();
        }
        // A stale state could omit that the removal of another node has begun.
        ClusterState state = cluster.store().latest().toCompletableFuture().join();
        try (ClusterImages stored = new ClusterImages(state, images)) {
          return stored.findLostWithout(leaving);
        }
      }

      @Override
      public Optional<AutoscaleView> autoscaleStatus(Id service) {
        return autoscaler.status(service);
      }

      @Override
      public RouteTrafficView routeTraffic() {
        return routes.traffic();
      }

      @Override
      public Optional<VolumeView.MoveStatus> moveStatus(String volume) {
        return moves.status(volume);
      }

      @Override
      public void observe(Observations observations) {
        moves.observe(observations);
      }

      @Override
      public void close() {
        gauges.close();
        outages.close();
        runner.close();
        notifications.close();
        heartbeats.close();
        statuses.close();
      }
    };
  }
}
