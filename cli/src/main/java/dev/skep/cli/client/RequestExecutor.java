package dev.skep.cli.client;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ErrorResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the requests of a {@link DaemonClient}. It opens, reuses and closes their connections, and
 * converts I/O errors to {@link DaemonException}.
 *
 * @param retryDelay runs between two attempts while the manager is still loading
 */
record RequestExecutor(Connector connector, Runnable retryDelay) {
  /**
   * Maximum number of request attempts while a newly started manager is loading its state. The
   * total wait equals the time that other requests wait for a leader election.
   */
  private static final int MAX_LOADING_ATTEMPTS = 80;

  private static final Duration LOADING_RETRY_DELAY = Duration.ofMillis(100);

  /** The default retry delay. */
  static void sleepBeforeRetry() {
    LockSupport.parkNanos(LOADING_RETRY_DELAY.toNanos());
  }

  /** Sends a request to the native API, with an optional JSON body, and returns the response. */
  Tree json(String method, String path, @Nullable Record body) {
    return retryWhileLoading(() -> send(method, path, body));
  }

  /**
   * Retries a request while the manager is still loading. This is safe for any request, because a
   * loading manager has not acted on it.
   */
  <T> T retryWhileLoading(Supplier<T> call) {
    for (int attempt = 1; attempt < MAX_LOADING_ATTEMPTS; attempt++) {
      try {
        return call.get();
      } catch (DaemonException e) {
        if (!e.hasCode(ErrorResponse.LOADING)) {
          throw e;
        }
        retryDelay.run();
      }
    }
    return call.get();
  }

  /** An operation on a connection. */
  interface Exchange<T> {
    T run(DaemonChannel channel) throws IOException;
  }

  /** Opens a stream that takes ownership of a new connection. Closes the connection on failure. */
  <T> T open(Exchange<T> exchange) {
    DaemonChannel channel = connector.connect();
    try {
      return exchange.run(channel);
    } catch (IOException e) {
      channel.disconnect();
      throw channel.failure(e);
    } catch (DaemonException e) {
      channel.disconnect();
      throw e;
    }
  }

  /** Runs an exchange on a connection, and then closes the connection. */
  <T> T call(Exchange<T> exchange) {
    DaemonChannel channel = connector.connect();
    try (channel) {
      return exchange.run(channel);
    } catch (IOException e) {
      throw channel.failure(e);
    }
  }

  private Tree send(String method, String path, @Nullable Record body) {
    DaemonChannel channel = connector.connect();
    boolean kept = false;
    try {
      HttpResponse response =
          HttpRequestSender.requestKeepAlive(
              channel,
              method,
              DaemonClient.PREFIX + path,
              body == null ? null : RecordMapper.write(body));
      Tree json = response.requireSuccess().json();
      kept = response.isKeepAlive() && connector.offerForReuse(channel);
      return json;
    } catch (IOException e) {
      DaemonException failure = channel.failure(e);
      throw method.equals("GET")
          ? failure
          : failure.withMessage(
              failure.getMessage() + "; the change may have been applied; check before retrying");
    } catch (IllegalArgumentException e) {
      throw DaemonException.unreachable(
          channel.describeTarget() + " sent an invalid response: " + e.getMessage());
    } finally {
      if (!kept) {
        channel.disconnect();
      }
    }
  }
}
