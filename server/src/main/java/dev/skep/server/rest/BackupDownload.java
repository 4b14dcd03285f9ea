package dev.skep.server.rest;

import dev.skep.api.state.Backup;
import dev.skep.server.leader.backup.BackupEncryption;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Streams a backup to a client. It is encrypted with age before it leaves this process. */
final class BackupDownload {
  /** Maximum number of recipients. It is enough for a team, and fits in a request line. */
  private static final int MAX_RECIPIENTS = 20;

  /** Time after which a client that has stopped reading is disconnected. */
  private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(BackupDownload.class);

  private BackupDownload() {}

  static void start(RequestContext context) {
    CompletionStage<Backup> latest = context.ops().swarm().backup();
    BackupEncryption encryption = encryption(context.routing().queryParam("recipient"));
    latest.whenCompleteAsync(
        (backup, failure) -> {
          if (failure == null) {
            send(backup, encryption, context.routing().request());
          } else {
            context.routing().fail(failure);
          }
        },
        Thread::startVirtualThread);
  }

  private static BackupEncryption encryption(List<String> keys) {
    if (keys.isEmpty() || keys.size() > MAX_RECIPIENTS) {
      throw ApiException.invalid("a backup needs between 1 and " + MAX_RECIPIENTS + " recipients");
    }
    try {
      return new BackupEncryption(keys);
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid(String.valueOf(e.getMessage()));
    }
  }

  private static void send(Backup backup, BackupEncryption encryption, HttpServerRequest request) {
    HttpServerResponse response = request.response();
    try {
      response.setChunked(true).putHeader("Content-Type", "application/octet-stream");
      encryption.write(backup, new ResponseChannel(response));
      response.end();
      LOG.atInfo().addKeyValue("revision", backup.state().revision()).log("backup created");
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      LOG.warn("failed to send a backup: {}", e.toString());
      request.connection().close();
    }
  }

  /** Writes to a response and waits for each write, so that a slow client causes no backlog. */
  private record ResponseChannel(HttpServerResponse response) implements WritableByteChannel {
    @Override
    public int write(ByteBuffer source) throws IOException {
      byte[] bytes = new byte[source.remaining()];
      source.get(bytes);
      try {
        response
            .write(Buffer.buffer(bytes))
            .toCompletionStage()
            .toCompletableFuture()
            .orTimeout(WRITE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            .join();
      } catch (CompletionException e) {
        throw new IOException("the client stopped reading", e);
      }
      return bytes.length;
    }

    @Override
    public boolean isOpen() {
      return !response.closed();
    }

    @Override
    public void close() {
      // The caller ends the response.
    }
  }
}
