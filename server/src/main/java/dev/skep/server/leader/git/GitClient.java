package dev.skep.server.leader.git;

import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.HealthReason;
import dev.skep.server.httpclient.HttpProxySettings;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.eclipse.jgit.lib.Ref;

/** Reads Git repositories over HTTP, HTTPS or SSH. All methods block and are thread-safe. */
public final class GitClient {
  private static final Duration DEFAULT_IDLE_TIMEOUT = Duration.ofSeconds(20);

  /** Total timeout for resolving a ref, which also stops a server that sends data slowly. */
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(30);

  /** Total timeout for downloading and reading a commit. */
  private static final Duration FETCH_TIMEOUT = Duration.ofMinutes(2);

  /** The part of that timeout for which a download can wait for other downloads. */
  private static final Duration QUEUE_TIMEOUT = Duration.ofMinutes(1);

  private final DownloadQueue downloads = new DownloadQueue(QUEUE_TIMEOUT);
  private final HttpProxySettings httpProxy;
  private final Duration idleTimeout;

  /** Creates a client with the default timeouts and no HTTP proxy. */
  public GitClient() {
    this(HttpProxySettings.NONE);
  }

  /** Creates a client with the default timeouts. */
  public GitClient(HttpProxySettings httpProxy) {
    this(httpProxy, DEFAULT_IDLE_TIMEOUT);
  }

  /**
   * Creates a client.
   *
   * @param idleTimeout the timeout for connecting and for each read, in whole seconds
   */
  public GitClient(HttpProxySettings httpProxy, Duration idleTimeout) {
    this.httpProxy = httpProxy;
    this.idleTimeout = idleTimeout;
  }

  /**
   * An SSH host key.
   *
   * @param line the key as a line of {@code known_hosts}
   * @param fingerprint the SHA-256 fingerprint, as OpenSSH prints it
   */
  public record HostKey(String line, String fingerprint) {}

  /** Returns the ID of the commit that the remote's ref points to, without downloading it. */
  public String poll(GitRemote remote) throws GitException, InterruptedException {
    return withTimeout(
        POLL_TIMEOUT,
        () -> {
          try (GitConnection connection = new GitConnection(remote, httpProxy, idleTimeout)) {
            return GitConnection.commitOf(connection.resolve(remote.spec().ref()));
          }
        });
  }

  /**
   * Downloads a commit and reads it on the calling thread.
   *
   * @param ref a full ref name, a branch or tag name, or a commit ID
   */
  public <T> T fetch(GitRemote remote, String ref, Function<Checkout, T> reader)
      throws GitException, InterruptedException {
    Checkout checkout =
        withTimeout(
            FETCH_TIMEOUT,
            () -> {
              try (GitConnection connection = new GitConnection(remote, httpProxy, idleTimeout)) {
                // A server that hangs usually does so here, where it cannot delay other sources.
                Ref resolved = connection.resolve(ref);
                return downloads.run(remote.spec(), () -> connection.download(resolved));
              }
            });
    return reader.apply(checkout);
  }

  /** Returns the host key of an SSH server, without authenticating to it. */
  public HostKey scan(GitSourceSpec spec) throws GitException, InterruptedException {
    return withTimeout(
        POLL_TIMEOUT,
        () -> {
          try (GitConnection connection =
              new GitConnection(new GitRemote(spec, "", ""), httpProxy, idleTimeout)) {
            try {
              connection.resolve(spec.ref());
            } catch (GitException e) {
              return connection.hostKeys().rejected().orElseThrow(() -> e);
            }
            throw new IllegalStateException("an unknown host key was accepted");
          }
        });
  }

  /** Runs on a virtual thread, because only then does an interrupt abort a blocked socket. */
  private static <T> T withTimeout(Duration timeout, Callable<T> work)
      throws GitException, InterruptedException {
    FutureTask<T> task = new FutureTask<>(work);
    Thread.ofVirtual().name("skep-git-fetch").start(task);
    try {
      return task.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new GitException(
          HealthReason.TIMEOUT,
          "the server did not finish its response in "
              + timeout.toSeconds()
              + " s; check the server and the network");
    } catch (ExecutionException e) {
      if (e.getCause() instanceof GitException failure) {
        throw failure;
      }
      throw new IllegalStateException("cannot read the repository", e.getCause());
    } finally {
      task.cancel(true);
    }
  }

  /** Returns the HTTP proxies of the daemon. */
  public HttpProxySettings httpProxy() {
    return httpProxy;
  }
}
