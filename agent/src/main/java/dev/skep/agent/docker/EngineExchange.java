package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_MULT_CHOICE;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.command.CreateContainerResponse;
import com.github.dockerjava.core.DefaultDockerCmdExecFactory;
import com.github.dockerjava.core.DockerClientImpl;
import com.github.dockerjava.transport.DockerHttpClient;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The transport for a single engine call. Closing it cancels the call at any stage, whereas
 * docker-java can cancel only a stream whose response headers have arrived. It also limits the size
 * of the response and turns an error response into an {@link EngineApiException}.
 */
final class EngineExchange implements DockerHttpClient {
  private static final int CHUNK_BYTES = 8 * 1024;

  /** Maximum size of an error response, which applies even to calls without a size limit. */
  private static final int MAX_ERROR_BYTES = 1024 * 1024;

  private final EngineClientConfig config;
  private final DockerHttpClient pool;
  private final ApiVersionNegotiator versions;
  private final long maxBytes;

  /** Runs the cleanup actions on close, or immediately if they are registered later. */
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

  /** Only the thread that reads the response accesses this count. */
  private long bytesRead;

  EngineExchange(
      EngineClientConfig config,
      DockerHttpClient pool,
      ApiVersionNegotiator versions,
      long maxBytes) {
    this.config = config;
    this.pool = pool;
    this.versions = versions;
    this.maxBytes = maxBytes;
  }

  /** Returns a client whose commands use this transport. */
  DockerClient client() {
    return DockerClientImpl.getInstance(config, this);
  }

  CreateContainerResponse createContainer(CreateContainerCmd command) {
    var executors = new DefaultDockerCmdExecFactory(this, config.getObjectMapper());
    executors.init(config);
    return executors.createCreateContainerCmdExec().exec(command);
  }

  <T> T get(String uri, String registryAuth, Class<T> type) {
    var request = Request.builder().method(Request.Method.GET).path(uri);
    if (!registryAuth.isEmpty()) {
      request.putHeader("X-Registry-Auth", registryAuth);
    }
    try (Response response = execute(request.build())) {
      @Nullable T value = config.getObjectMapper().readValue(response.getBody(), type);
      if (value == null) {
        throw new ProtocolException("the body is null");
      }
      return value;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends a POST request with a tar archive, and returns the JSON objects of the response. */
  <T> List<T> post(String uri, InputStream archive, Class<T> type) {
    var request = Request.builder().method(Request.Method.POST).path(uri).body(archive);
    request.putHeader("Content-Type", "application/x-tar");
    try (Response response = execute(request.build())) {
      return config.getObjectMapper().readerFor(type).<T>readValues(response.getBody()).readAll();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends a request with a body, and returns the response body. */
  byte[] send(String method, String uri, InputStream body) {
    var request = Request.builder().method(Request.Method.valueOf(method)).path(uri).body(body);
    request.putHeader("Content-Type", "application/octet-stream");
    try (Response response = execute(request.build())) {
      return response.getBody().readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a response body. Closing it closes this transport and discards the unread rest. */
  InputStream openBody(String uri) {
    Response response = execute(Request.builder().method(Request.Method.GET).path(uri).build());
    return new BufferedInputStream(response.getBody()) {
      @Override
      public void close() {
        EngineExchange.this.close();
      }
    };
  }

  /** Passes a response body of any length to a consumer, and returns its size in bytes. */
  long download(String uri, Runnable onOpened, Consumer<byte[]> consumer) {
    try (Response response =
        execute(Request.builder().method(Request.Method.GET).path(uri).build())) {
      onOpened.run();
      byte[] buffer = new byte[CHUNK_BYTES];
      long size = 0;
      for (int count; (count = response.getBody().read(buffer)) >= 0; size += count) {
        resetSizeLimit();
        consumer.accept(Arrays.copyOf(buffer, count));
      }
      return size;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts a task on a virtual thread, which is interrupted when this transport is closed. */
  <T> Future<T> start(Callable<T> task) {
    FutureTask<T> result = new FutureTask<>(task);
    onClose(() -> result.cancel(true));
    Thread.ofVirtual().name("engine-call").start(result);
    return result;
  }

  /** Restarts the byte count, so that the size limit applies to each item of a stream. */
  void resetSizeLimit() {
    bytesRead = 0;
  }

  @Override
  public Response execute(Request request) {
    Thread caller = Thread.currentThread();
    onClose(caller::interrupt);
    try {
      EnginePaths.check(request.path());
      // docker-java runs streams on platform threads, where an interrupt does not abort a TCP read.
      Response response = caller.isVirtual() ? open(request) : start(() -> open(request)).get();
      if (response.getStatusCode() < HTTP_MULT_CHOICE) {
        return response;
      }
      throw new EngineApiException(
          response.getStatusCode(),
          new String(response.getBody().readNBytes(MAX_ERROR_BYTES), StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    } catch (InterruptedException e) {
      caller.interrupt();
      throw new UncheckedIOException(new InterruptedIOException("request canceled"));
    }
  }

  /** Queries the engine, and returns the path prefix of the API version to use. */
  String negotiateVersion() {
    return versions.negotiate(this::send);
  }

  private Response open(Request request) {
    return versions.execute(request, this::send);
  }

  private Response send(Request request) {
    Response response = pool.execute(request);
    onClose(response::close);
    return new LimitedResponse(response, new LimitedBody(response.getBody()));
  }

  private void onClose(Runnable action) {
    var _ = closed.thenRun(action);
  }

  @Override
  public void close() {
    closed.complete(true);
  }

  private record LimitedResponse(Response response, InputStream getBody) implements Response {
    @Override
    public int getStatusCode() {
      return response.getStatusCode();
    }

    @Override
    public Map<String, List<String>> getHeaders() {
      return response.getHeaders();
    }

    @Override
    public void close() {
      response.close();
    }
  }

  private final class LimitedBody extends InputStream {
    private final InputStream body;
    private boolean ended;

    LimitedBody(InputStream body) {
      this.body = body;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      if (bytesRead > maxBytes) {
        throw new ProtocolException("response exceeds " + maxBytes + " bytes");
      }
      int count = ended ? -1 : body.read(buffer, offset, length);
      ended = count < 0;
      bytesRead += Math.max(0, count);
      return count;
    }

    /** Reads the rest of the body within the limit, so that the connection can be reused. */
    @Override
    public void close() throws IOException {
      transferTo(OutputStream.nullOutputStream());
    }
  }
}
