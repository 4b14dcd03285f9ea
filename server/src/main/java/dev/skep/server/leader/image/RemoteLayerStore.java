package dev.skep.server.leader.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.agent.docker.DockerEngine;
import dev.skep.agent.docker.EngineApiException;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.Task;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.LayerStoreView;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The layer store and the transfers of another node, which may be compromised. */
public final class RemoteLayerStore implements LayerStore, LayerTransfers {
  private static final String PREFIX = "/skep/v1/node/images";

  /** Twice the size of a full store's listing. */
  private static final int MAX_RESPONSE_BYTES = 24 << 20;

  /** The timeout of requests that transfer no blob. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Number of consecutive failed probes after which a transfer's node counts as unresponsive. */
  private static final int MAX_FAILED_PROBES = 2;

  private final DockerEngine daemon;

  /**
   * Creates a client that connects on first use.
   *
   * @param address the address of the node's daemon, such as {@code unix:///a.sock}
   */
  public RemoteLayerStore(String address) {
    this.daemon = DockerEngine.unversioned(address);
  }

  @Override
  public LayerStoreView query(LayerQuery query) throws IOException {
    return decode(call("POST", "/query", query), LayerStoreView.class);
  }

  @Override
  public InputStream read(String digest) throws IOException {
    try {
      return daemon.open(PREFIX + "/blobs/" + digest);
    } catch (RuntimeFailure e) {
      throw translate(e);
    }
  }

  @Override
  public Blob write(String digest, Client client, InputStream content) throws IOException {
    String path = "/blobs/" + digest + parameters(client);
    return decode(call("PUT", path, content, DockerEngine.NO_IDLE_TIMEOUT), Blob.class);
  }

  @Override
  public void commit(Image image, Client client) throws IOException {
    call("PUT", parameters(client), image);
  }

  @Override
  public void remove(Image image) throws IOException {
    call("POST", "/remove", image);
  }

  @Override
  public void verify(String digest) throws IOException {
    call("POST", "/blobs/" + digest + "/verify", Map.of());
  }

  @Override
  public void maintain() throws IOException {
    call("POST", "/maintain", Map.of());
  }

  @Override
  public void send(Send request) throws IOException {
    call("POST", "/send", json(request), DockerEngine.NO_IDLE_TIMEOUT);
  }

  @Override
  public void receive(Receive request) throws IOException, InterruptedException {
    @Nullable Layer layer = request.layer();
    transfer(
        "/receive", request, layer == null ? LayerStoreView.MAX_LAYER_BYTES : layer.blob().bytes());
  }

  @Override
  public LoadResult load(Load request) throws IOException, InterruptedException {
    long bytes = request.layers().stream().mapToLong(layer -> layer.blob().bytes()).sum();
    return decode(transfer("/load", request, bytes), LoadResult.class);
  }

  /** The node detects stalls itself, so this method checks only that it is still responsive. */
  private byte[] transfer(String path, Object request, long bytes)
      throws IOException, InterruptedException {
    try (TransferThread<byte[]> response =
        TransferThread.start(
            () -> call("POST", path, json(request), StallDetector.maxDuration(bytes)))) {
      int failedProbes = 0;
      while (!response.endsWithin(TIMEOUT)) {
        try {
          query(LayerQuery.of(List.of()));
          failedProbes = 0;
        } catch (IOException e) {
          if (ImageReplicator.isConnectionFailure(e) && ++failedProbes == MAX_FAILED_PROBES) {
            throw e;
          }
        }
      }
      return response.await();
    }
  }

  @Override
  public void close() {
    daemon.close();
  }

  private static String parameters(Client client) {
    return "?client="
        + URLEncoder.encode(client.name(), UTF_8)
        + "&administrator="
        + client.administrator();
  }

  private byte[] call(String method, String path, Object body) throws IOException {
    return call(method, path, json(body), TIMEOUT);
  }

  private static InputStream json(Object body) {
    return new ByteArrayInputStream(ApiCodec.encode(body).getBytes(UTF_8));
  }

  private byte[] call(String method, String path, InputStream body, Duration timeout)
      throws IOException {
    try {
      return daemon.send(method, PREFIX + path, body, timeout, MAX_RESPONSE_BYTES);
    } catch (RuntimeFailure e) {
      throw translate(e);
    }
  }

  private static IOException translate(RuntimeFailure failure) {
    if (EngineApiException.statusOf(failure) == HttpURLConnection.HTTP_UNAVAILABLE) {
      return new ConnectionLostException(
          new IOException(Task.Status.sanitize(EngineApiException.messageOf(failure)), failure));
    }
    return new IOException(
        failure instanceof RuntimeFailure.Rejected
            ? Task.Status.sanitize(failure.message())
            : "the connection failed or timed out",
        failure);
  }

  private static <T extends Record> T decode(byte[] json, Class<T> type) throws IOException {
    try {
      return ApiCodec.decodeUntrusted(new String(json, UTF_8), type);
    } catch (IllegalArgumentException e) {
      throw new IOException("the node sent an invalid response", e);
    }
  }
}
