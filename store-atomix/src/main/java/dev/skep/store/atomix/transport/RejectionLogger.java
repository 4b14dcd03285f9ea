package dev.skep.store.atomix.transport;

import io.netty.handler.ssl.NotSslRecordException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the connections that are rejected on a manager's ports. It writes at most one line per
 * second, so that unauthenticated clients cannot flood the daemon log. All ports share one
 * instance. This class is thread-safe.
 */
public final class RejectionLogger {
  private static final Logger LOG = LoggerFactory.getLogger(RejectionLogger.class);

  /** Maximum length of a logged reason, which may contain data sent by the client. */
  private static final int MAX_REASON_LENGTH = 200;

  private final Executor delayedExecutor;
  private final Consumer<String> log;
  private int count;
  private String latest = "";

  /**
   * Creates a logger with a custom output.
   *
   * @param delayedExecutor an executor that runs tasks after a delay; rejections within that delay
   *     are combined into one line
   * @param log receives the log lines
   */
  public RejectionLogger(Executor delayedExecutor, Consumer<String> log) {
    this.delayedExecutor = delayedExecutor;
    this.log = log;
  }

  /** Creates a logger that writes to the daemon log at most once per second. */
  public static RejectionLogger create() {
    return new RejectionLogger(
        CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS), line -> LOG.info("{}", line));
  }

  /**
   * Records a rejected connection.
   *
   * @param remoteAddress the remote address
   * @param cause the reason, which is truncated if it is too long
   */
  public void record(String remoteAddress, String cause) {
    String printable = cause.replaceAll("\\p{Cc}+", " ");
    String truncated = printable.substring(0, Math.min(printable.length(), MAX_REASON_LENGTH));
    boolean first;
    synchronized (this) {
      first = count == 0;
      count++;
      latest = remoteAddress + ": " + truncated;
    }
    if (first) {
      delayedExecutor.execute(this::flush);
    }
  }

  /**
   * Records a connection that failed before TLS was established. A client that simply disconnects
   * is not counted.
   */
  public void record(String remoteAddress, Throwable cause) {
    switch (cause) {
      // This exception's message contains all the data that the client sent.
      case NotSslRecordException _ -> record(remoteAddress, "not a TLS connection");
      case SSLException tls -> record(remoteAddress, String.valueOf(tls.getMessage()));
      case IOException _ -> {}
      default -> record(remoteAddress, String.valueOf(cause.getMessage()));
    }
  }

  private void flush() {
    String line;
    synchronized (this) {
      line =
          count == 1
              ? "Rejected a connection from " + latest
              : "Rejected " + count + " connections; latest: " + latest;
      count = 0;
    }
    log.accept(line);
  }
}
