package dev.skep.server.ops.watch;

import dev.skep.api.state.Revision;
import dev.skep.api.wire.rest.ViewChange;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.server.ops.view.ViewChanges;
import dev.skep.server.ops.view.WatchEntries;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.Deflater;

/**
 * A batch of changes, encoded once and shared by all clients that receive it.
 *
 * @param lastRevision the last revision in the batch
 * @param text the server-sent events, of which the last has the revision as its ID; empty if there
 *     is nothing to send
 * @param compressed the events compressed with DEFLATE (RFC 1951)
 */
public record EncodedChangeBatch(Revision lastRevision, Buffer text, Buffer compressed) {
  private static final int BLOCK_BYTES = 16 * 1024;

  /** Encodes a batch for clients whose health conditions were evaluated at {@code previous}. */
  static EncodedChangeBatch of(ChangeBatch batch, Instant previous, Instant now) {
    List<ViewChange> objects =
        ViewChanges.of(new ClusterHealth(batch.state(), now), previous, batch.objects());
    List<String> events = new ArrayList<>();
    if (!objects.isEmpty()) {
      events.add(SseEncoder.encode("objects", objects));
    }
    batch
        .events()
        .forEach(event -> events.add(SseEncoder.encode("change", WatchEntries.of(event))));
    byte[] bytes = SseEncoder.join(events, batch.lastRevision()).getBytes(StandardCharsets.UTF_8);
    return new EncodedChangeBatch(batch.lastRevision(), Buffer.buffer(bytes), deflate(bytes));
  }

  /**
   * Compresses the events as a self-contained DEFLATE stream, so that a client can decode it
   * regardless of earlier messages.
   */
  private static Buffer deflate(byte[] text) {
    try (Deflater deflater = new Deflater(Deflater.DEFAULT_COMPRESSION, true)) {
      deflater.setInput(text);
      deflater.finish();
      Buffer compressed = Buffer.buffer();
      byte[] block = new byte[BLOCK_BYTES];
      while (!deflater.finished()) {
        compressed.appendBytes(block, 0, deflater.deflate(block));
      }
      return compressed;
    }
  }
}
