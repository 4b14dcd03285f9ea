package dev.skep.server.leader.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.agent.docker.DockerEngine;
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
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Map;

/** The layer store of another node, which may be compromised. */
public final class RemoteLayerStore implements LayerStore {
  private static final String PREFIX = "/skep/v1/node/images";

  /** Twice the size of a full store's listing. */
  private static final int MAX_RESPONSE_BYTES = 24 << 20;

  /** The timeout of requests that transfer no blob. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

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
    return decode(send("POST", "/query", query), LayerStoreView.class);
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
    return decode(send("PUT", path, content, DockerEngine.NO_IDLE_TIMEOUT), Blob.class);
  }

  @Override
  public void commit(Image image, Client client) throws IOException {
    send("PUT", parameters(client), image);
  }

  @Override
  public void remove(Image image) throws IOException {
    send("POST", "/remove", image);
  }

  @Override
  public void verify(String digest) throws IOException {
    send("POST", "/blobs/" + digest + "/verify", Map.of());
  }

  @Override
  public void maintain() throws IOException {
    send("POST", "/maintain", Map.of());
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

  private byte[] send(String method, String path, Object body) throws IOException {
    return send(
        method, path, new ByteArrayInputStream(ApiCodec.encode(body).getBytes(UTF_8)), TIMEOUT);
  }

  private byte[] send(String method, String path, InputStream body, Duration timeout)
      throws IOException {
    try {
      return daemon.send(method, PREFIX + path, body, timeout, MAX_RESPONSE_BYTES);
    } catch (RuntimeFailure e) {
      throw translate(e);
    }
  }

  private static IOException translate(RuntimeFailure failure) {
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
