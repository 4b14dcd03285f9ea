package dev.skep.server.cluster.membership.lifecycle;

import dev.skep.agent.usage.UsageMeter;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.server.audit.InMemoryAuditLog;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.LocalHost;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.NodeAgent;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.StandardLeaderTasks;
import dev.skep.server.leader.alert.EmptyProblemSource;
import dev.skep.server.leader.image.ImageConnector;
import dev.skep.server.leader.image.ImageNode;
import dev.skep.server.leader.tag.TagRegistry;
import dev.skep.server.leader.volume.FakeStandbyCopies;
import dev.skep.server.leader.volume.FakeVolumeCaptures;
import dev.skep.server.leader.volume.FakeVolumeTransfer;
import dev.skep.server.ops.usage.NodeLoadSource;
import dev.skep.store.atomix.transport.RejectionLogger;
import dev.skep.testbed.ReservedPorts;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** A node on loopback whose agent runs no tasks. */
final class TestNode implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 90;

  final NodeDaemon daemon;
  final HostPort listen;
  final HostPort raft;
  private final Path data;
  private final Function<Id, ImageNode> layers;
  private final Vertx vertx;

  private final RejectionLogger rejections;

  private TestNode(
      Vertx vertx,
      RejectionLogger rejections,
      Path data,
      HostPort listen,
      HostPort raft,
      Function<Id, ImageNode> layers)
      throws IOException {
    this.vertx = vertx;
    this.rejections = rejections;
    this.data = Files.createDirectories(data);
    this.listen = listen;
    this.raft = raft;
    this.layers = layers;
    this.daemon =
        new NodeDaemon(
            new NodeEnvironment(
                vertx,
                data,
                listen,
                raft,
                new TestHost(data.getFileName().toString()),
                (node, assignments, dataPath, available) ->
                    new IdleAgent(data.getFileName().toString()),
                (port, loop) ->
                    CompletableFuture.failedStage(
                        new UnreachableException("nothing runs on " + data.getFileName())),
                new StandardLeaderTasks(
                    vertx,
                    HttpProxySettings.NONE,
                    _ -> {
                      throw new UnreachableException("test nodes have no volumes");
                    },
                    new FakeVolumeTransfer(_ -> {
                      throw new UnreachableException("test nodes have no volumes");
                    }),
                    new FakeVolumeCaptures(_ -> {
                      throw new UnreachableException("test nodes have no volumes");
                    }),
                    new FakeStandbyCopies(_ -> {
                      throw new UnreachableException("test nodes have no volumes");
                    }),
                    new ImageConnector(
                        layers,
                        _ -> {
                          throw new UnreachableException("test nodes have no images");
                        },
                        Optional.empty()),
                    TagRegistry.NONE,
                    _ -> {
                      throw new IllegalStateException("test nodes have no Git sources");
                    },
                    new NodeLoadSource(() -> {
                      throw new IllegalStateException("test nodes have no autoscaled services");
                    }),
                    EmptyProblemSource::new,
                    new MemberFiles(data).lastQuorum(),
                    new PrometheusRegistry(),
                    new SecureRandom()),
                request -> request.response().end("api"),
                (_, _, _) -> {
                  throw new IllegalStateException("test nodes have no dashboard");
                },
                rejections,
                new InMemoryAuditLog(),
                new PrometheusRegistry(),
                InstantSource.system(),
                new SecureRandom()));
    daemon.resume();
  }

  static TestNode start(Vertx vertx, Path data) throws IOException {
    return start(vertx, RejectionLogger.create(), data);
  }

  static TestNode start(Vertx vertx, RejectionLogger rejections, Path data) throws IOException {
    return start(
        vertx,
        rejections,
        data,
        _ -> {
          throw new UnreachableException("test nodes have no layers");
        });
  }

  /** Starts a node that finds the layer store of any node with the given function. */
  static TestNode start(
      Vertx vertx, RejectionLogger rejections, Path data, Function<Id, ImageNode> layers)
      throws IOException {
    return new TestNode(
        vertx,
        rejections,
        data,
        new HostPort("127.0.0.1", ReservedPorts.reserve()),
        new HostPort("127.0.0.1", ReservedPorts.reserve()),
        layers);
  }

  /** Stops this node and starts a new instance on the same data directory. */
  TestNode restart() throws IOException {
    close();
    return new TestNode(vertx, rejections, data, listen, raft, layers);
  }

  Id init() {
    return await(daemon.init(InitRequest.defaults().withAdvertiseAddress(listen.toString())));
  }

  Node.Role join(TestNode manager, Node.Role role) {
    String token = await(manager.daemon.joinToken(role));
    return await(
        daemon.join(
            JoinRequest.of(manager.listen.toString(), token)
                .withAdvertiseAddress(listen.toString())));
  }

  NodeInfo info() {
    return daemon.info();
  }

  Id id() {
    return info().node().orElseThrow();
  }

  static <T> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new AssertionError(e);
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void close() {
    daemon.close();
  }

  private record TestHost(String name) implements LocalHost {
    @Override
    public Node.Description description() {
      return Node.Description.unknown(name);
    }

    @Override
    public String engineError() {
      return "";
    }

    @Override
    public List<String> swarmNodeAddresses() {
      return List.of();
    }
  }

  private record IdleAgent(String name) implements NodeAgent {

    @Override
    public boolean drain(Duration timeout) {
      return true;
    }

    @Override
    public Node.Description describe() {
      return Node.Description.unknown(name).withVolumes(VolumeInventory.EMPTY);
    }

    @Override
    public List<String> networkSegments() {
      return List.of();
    }

    @Override
    public boolean applyNetworks(Networks change) {
      return true;
    }

    @Override
    public Heartbeat heartbeat() {
      return new Heartbeat(0);
    }

    @Override
    public void onSessionStart() {}

    @Override
    public List<SessionMessage> pendingRequests(boolean due) {
      return List.of();
    }

    @Override
    public void onResponse(SessionMessage response) {}

    @Override
    public boolean assign(Assignments assignments) {
      return true;
    }

    @Override
    public Optional<Reports> nextReports() {
      return Optional.empty();
    }

    @Override
    public void onAcknowledged(long number) {}

    @Override
    public CompletionStage<NetworkProbeView> probePeers() {
      throw new UnsupportedOperationException("not used in these tests");
    }

    @Override
    public UsageMeter usage() {
      throw new UnsupportedOperationException("not used in these tests");
    }

    @Override
    public void close() {}
  }
}
