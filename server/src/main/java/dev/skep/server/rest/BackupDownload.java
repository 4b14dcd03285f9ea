package dev.skep.server.rest;

import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import dev.skep.api.state.Backup;
import dev.skep.api.wire.codec.BackupCodec;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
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
    List<RecipientStanzaWriter> recipients = recipients(context.routing().queryParam("recipient"));
    latest.whenCompleteAsync(
        (backup, failure) -> {
          if (failure == null) {
            send(backup, recipients, context.routing().request());
          } else {
            context.routing().fail(failure);
          }
        },
        Thread::startVirtualThread);
  }

  private static List<RecipientStanzaWriter> recipients(List<String> keys) {
    if (keys.isEmpty() || keys.size() > MAX_RECIPIENTS) {
      throw ApiException.invalid("a backup needs between 1 and " + MAX_RECIPIENTS + " recipients");
    }
    List<RecipientStanzaWriter> recipients = new ArrayList<>();
    for (String key : keys) {
      try {
        recipients.add(X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(key));
      } catch (GeneralSecurityException | IllegalArgumentException e) {
        // Omit the value, because it could be a private key.
        throw ApiException.invalid(
            "recipient %s is not a valid age public key (age1...); copy it again, or create a key with 'skep backup keygen'"
                .formatted(recipients.size() + 1));
      }
    }
    return recipients;
  }

  private static void send(
      Backup backup, List<RecipientStanzaWriter> recipients, HttpServerRequest request) {
    HttpServerResponse response = request.response();
    try {
      response.setChunked(true).putHeader("Content-Type", "application/octet-stream");
      OutputStream encrypted =
          Channels.newOutputStream(
              new StandardEncryptingChannelFactory()
                  .newEncryptingChannel(new ResponseChannel(response), recipients));
      BackupCodec.write(backup, encrypted);
      // Closing writes age's last chunk, so it must not happen after a failure.
      encrypted.close();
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
