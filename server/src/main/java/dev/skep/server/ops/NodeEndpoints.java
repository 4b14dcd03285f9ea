package dev.skep.server.ops;

import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.agent.docker.DockerEngine;
import dev.skep.agent.docker.DockerImageArchiveStore;
import dev.skep.agent.docker.DockerVolumeStore;
import dev.skep.agent.docker.EngineApiException;
import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.HttpProxyView;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineAddressResolver;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.image.ImageConnector;
import dev.skep.server.leader.image.ImageNode;
import dev.skep.server.leader.image.LocalLayers;
import dev.skep.server.leader.image.RemoteLayerStore;
import dev.skep.server.leader.volume.NodeVolumes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The addresses at which this daemon reaches Docker Engines and other daemons.
 *
 * @param engines resolves the address of each node's engine
 * @param daemons resolves the address of each node's daemon API
 * @param localEngine the address of this host's engine, or empty if it has none
 * @param volumes connects to the volumes of each node
 * @param localLayers this node's layer store, or empty if it has none
 * @param httpProxy the proxy through which this node reaches servers outside the cluster
 */
public record NodeEndpoints(
    EngineAddressResolver engines,
    EngineAddressResolver daemons,
    Optional<EngineAddress> localEngine,
    NodeVolumes.Connector volumes,
    Optional<LocalLayers> localLayers,
    HttpProxySettings httpProxy) {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(10);

  /** A node needs up to 17 seconds for all attempts to copy a log. */
  private static final Duration ARCHIVE_TIMEOUT = Duration.ofSeconds(30);

  private static final int MAX_STATUS_BYTES = 64 * 1024;
  private static final Logger LOG = LoggerFactory.getLogger(NodeEndpoints.class);

  /** Creates the endpoints of a node without a layer store or an HTTP proxy. */
  public NodeEndpoints(
      EngineAddressResolver engines,
      EngineAddressResolver daemons,
      Optional<EngineAddress> localEngine) {
    this(engines, daemons, localEngine, Optional.empty(), HttpProxySettings.NONE);
  }

  /** Creates endpoints that reach each node's volumes through its engine. */
  public NodeEndpoints(
      EngineAddressResolver engines,
      EngineAddressResolver daemons,
      Optional<EngineAddress> localEngine,
      Optional<LocalLayers> localLayers,
      HttpProxySettings httpProxy) {
    this(
        engines,
        daemons,
        localEngine,
        node ->
            new DockerVolumeStore(
                engineUri(engines, node),
                container -> archiveLog(daemons, node, container),
                () -> imageSpace(daemons, node).filter(space -> space.maxBytes() == 0).isPresent(),
                () -> proxyVariables(daemons, node)),
        localLayers,
        httpProxy);
  }

  /** Returns the connector for the layer stores and the engines' images. */
  public ImageConnector images() {
    return new ImageConnector(this::remoteLayers, this::engineImages, localLayers);
  }

  /**
   * Connects to the layer store of a node. May block.
   *
   * @throws UnreachableException if the node is unknown or down
   */
  public ImageNode remoteLayers(Id node) {
    RemoteLayerStore remote = new RemoteLayerStore(engineUri(daemons, node));
    return new ImageNode(remote, remote);
  }

  /**
   * Connects to the images in a node's engine. May block.
   *
   * @throws UnreachableException if the node is unknown, is down, or has no engine
   */
  public ImageArchiveStore engineImages(Id node) {
    return new DockerImageArchiveStore(engineUri(engines, node), () -> imageSpace(daemons, node));
  }

  /** Requests a node's space for images. Returns empty if the node does not report it in time. */
  private static Optional<ImageSpaceView> imageSpace(EngineAddressResolver daemons, Id node) {
    try {
      return Optional.ofNullable(get(daemons, node, "status", NodeStatusView.class).imageSpace());
    } catch (RuntimeFailure e) {
      LOG.warn("cannot get the free space of node {}: {}", node, e.getMessage());
      return Optional.empty();
    }
  }

  /** Only the node's daemon can write to its archive. Version 0.2.0 rejects the request. */
  private static void archiveLog(EngineAddressResolver daemons, Id node, String container) {
    String path = "/skep/v1/node/logs/" + URLEncoder.encode(container, UTF_8);
    try (DockerEngine daemon = DockerEngine.unversioned(engineUri(daemons, node))) {
      daemon.send(
          "POST",
          path,
          new ByteArrayInputStream("{}".getBytes(UTF_8)),
          ARCHIVE_TIMEOUT,
          MAX_STATUS_BYTES);
    } catch (RuntimeFailure | UnreachableException e) {
      LOG.warn("cannot archive the log of a container on node {}: {}", node, e.getMessage());
    }
  }

  /** Each node has its own proxy, which other nodes may be unable or forbidden to use. */
  private static Map<String, String> proxyVariables(EngineAddressResolver daemons, Id node)
      throws RuntimeFailure {
    try {
      return get(daemons, node, "http-proxy", HttpProxyView.class).environment();
    } catch (RuntimeFailure e) {
      if (EngineApiException.statusOf(e) == HTTP_NOT_FOUND) {
        // The node runs skep 0.1.
        return Map.of();
      }
      throw new RuntimeFailure.Unavailable(
          "cannot get the node's HTTP proxy: " + e.getMessage(), e);
    }
  }

  private static <T extends Record> T get(
      EngineAddressResolver daemons, Id node, String resource, Class<T> type)
      throws RuntimeFailure {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    try (DockerEngine daemon = DockerEngine.unversioned(engineUri(daemons, node))) {
      daemon.download(
          "/skep/v1/node/" + resource,
          STATUS_TIMEOUT,
          chunk -> body.write(chunk, 0, Math.min(chunk.length, MAX_STATUS_BYTES - body.size())));
      return ApiCodec.decodeUntrusted(body.toString(UTF_8), type);
    } catch (UnreachableException | IllegalArgumentException e) {
      throw new RuntimeFailure.Unavailable(String.valueOf(e.getMessage()), e);
    }
  }

  private static String engineUri(EngineAddressResolver engines, Id node) {
    try {
      return engines.addressOf(node).toCompletableFuture().join().toUri();
    } catch (CompletionException e) {
      throw new UnreachableException(String.valueOf(Futures.unwrap(e).getMessage()));
    }
  }
}
