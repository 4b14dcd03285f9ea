package dev.skep.store.atomix.snapshot.files;

import dev.skep.store.atomix.transport.PeerTransport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves this member's snapshot chain to peers and fetches snapshot chains from them.
 *
 * @param offerKind the request type for listing the files in a chain
 * @param chunkKind the request type for reading a chunk of a file
 */
public record SnapshotTransfer(
    PeerTransport transport, byte offerKind, byte chunkKind, StateFiles files) {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransfer.class);

  /**
   * Size in bytes of each transferred file chunk. It is large enough to amortize round trips and
   * small enough not to delay heartbeats.
   */
  private static final int CHUNK_BYTES = 1 << 20;

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final int FILE_DESCRIPTOR_BYTES = 3 * Long.BYTES;

  /**
   * Registers the handlers for requests from peers.
   *
   * @param chain supplies the current chain for each request
   * @param executor the executor that reads the files
   */
  public void registerHandlers(Supplier<SnapshotChain> chain, Executor executor) {
    transport.registerHandler(
        offerKind,
        (peer, body) -> respondAsync(executor, () -> offer(ByteBuffer.wrap(body), chain.get())));
    transport.registerHandler(
        chunkKind, (peer, body) -> respondAsync(executor, () -> chunk(ByteBuffer.wrap(body))));
  }

  private interface ResponseSource {
    byte[] read() throws IOException;
  }

  private static CompletableFuture<byte[]> respondAsync(Executor executor, ResponseSource source) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return source.read();
          } catch (IOException e) {
            throw new CompletionException(e);
          }
        },
        executor);
  }

  private static byte[] offer(ByteBuffer request, SnapshotChain chain) {
    if (chain.lastIndex() < request.getLong()) {
      return new byte[0];
    }
    ByteBuffer response = ByteBuffer.allocate(chain.files().size() * FILE_DESCRIPTOR_BYTES);
    chain.files().forEach(file -> write(file, response));
    return response.array();
  }

  private static void write(StateFile file, ByteBuffer out) {
    out.putLong(file.previousIndex()).putLong(file.index()).putLong(file.bytes());
  }

  private static StateFile read(ByteBuffer in) {
    return new StateFile(in.getLong(), in.getLong(), in.getLong());
  }

  private byte[] chunk(ByteBuffer request) throws IOException {
    return files.readChunk(read(request), request.getLong(), CHUNK_BYTES);
  }

  /**
   * Fetches a snapshot chain from the first peer that has one covering the given log index. Blocks
   * until the transfer ends.
   *
   * @return the chain, or empty if no peer can currently provide one
   * @throws InterruptedException if this member is stopped during the transfer
   */
  public Optional<SnapshotChain> fetch(long minIndex, Collection<String> peers)
      throws InterruptedException {
    for (String peer : peers) {
      try {
        ByteBuffer requestBody = ByteBuffer.allocate(Long.BYTES).putLong(minIndex);
        ByteBuffer offer = ByteBuffer.wrap(request(peer, offerKind, requestBody));
        if (offer.hasRemaining()) {
          return Optional.of(fetch(peer, offer));
        }
      } catch (IOException e) {
        LOG.info("failed to fetch state files from {}: {}", peer, e.getMessage());
      }
    }
    return Optional.empty();
  }

  private SnapshotChain fetch(String peer, ByteBuffer offer) throws IOException {
    List<StateFile> received = new ArrayList<>();
    while (offer.hasRemaining()) {
      StateFile file = read(offer);
      LOG.info("fetching {} ({} bytes) from {}", file.name(), file.bytes(), peer);
      received.add(files.receive(file, offset -> chunk(peer, file, offset)));
    }
    return new SnapshotChain(received);
  }

  private byte[] chunk(String peer, StateFile file, long offset) throws IOException {
    ByteBuffer requestBody = ByteBuffer.allocate(FILE_DESCRIPTOR_BYTES + Long.BYTES);
    write(file, requestBody);
    try {
      return request(peer, chunkKind, requestBody.putLong(offset));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while fetching state files", e);
    }
  }

  @SuppressWarnings("ByteBufferBackingArray") // Callers allocate the whole buffer.
  private byte[] request(String peer, byte kind, ByteBuffer body)
      throws IOException, InterruptedException {
    try {
      return transport.request(peer, kind, body.array(), REQUEST_TIMEOUT).get();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause() == null ? e.toString() : e.getCause().getMessage(), e);
    }
  }
}
