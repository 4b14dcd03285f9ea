package dev.skep.server.leader.image;

import dev.skep.agent.data.DataTicket;
import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.api.Id;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.LayerStoreView;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Performs the transfers of this node, which can be a worker. */
record LocalTransfers(LocalLayers local) implements LayerTransfers {
  @Override
  public void send(Send request) throws IOException, InterruptedException {
    // The receiver detects stalls, and the manager then cancels this call.
    try (BlobConnection peer = connect(request.ticket());
        TransferThread<Boolean> sender = TransferThread.start(() -> serve(request, peer))) {
      sender.await();
    }
  }

  private boolean serve(Send request, BlobConnection peer) throws IOException {
    Set<String> allowed = new HashSet<>(request.digests());
    while (true) {
      String digest;
      try {
        digest = peer.readMessage();
      } catch (IOException e) {
        // Only the receiver knows whether it needed more, so it reports a lost connection.
        return true;
      }
      if (!allowed.remove(digest)) {
        throw new IOException("the peer requested a layer without authorization");
      }
      try (InputStream content = local.store().read(digest)) {
        BlobConnection.BlobOutput output = peer.writeBlob();
        output.writeAll(content);
        output.end();
      } catch (IOException e) {
        peer.writeError(String.valueOf(e.getMessage()));
      }
    }
  }

  @Override
  public void receive(Receive request) throws IOException, InterruptedException {
    @Nullable Layer layer = request.layer();
    try (BlobConnection peer = connect(request.ticket())) {
      StallDetector.run(
          layer == null ? peer.readBlob() : peer.request(layer.blob().digest()),
          content ->
              local
                  .store()
                  .write(
                      request.client(),
                      file ->
                          layer == null
                              ? BlobVerifier.copyStored(
                                      content, file, LayerStoreView.MAX_LAYER_BYTES)
                                  .require(ApiCodec.decode(peer.readMessage(), Blob.class))
                              : BlobVerifier.copy(layer, content, file)));
    }
  }

  @Override
  public LoadResult load(Load request) throws IOException, InterruptedException {
    Map<Id, BlobConnection> holders = new HashMap<>();
    try (ImageArchiveStore engine =
        local.engine().get().orElseThrow(() -> new IOException("it has no Docker Engine"))) {
      request.tickets().forEach(it -> holders.computeIfAbsent(it.peer(), _ -> connect(it)));
      return ArchiveLoader.load(
          request,
          engine,
          layer -> {
            @Nullable BlobConnection holder = holders.get(layer.holder());
            String digest = layer.blob().digest();
            return holder == null ? local.store().read(digest) : holder.request(digest);
          });
    } finally {
      holders.values().forEach(BlobConnection::close);
    }
  }

  private BlobConnection connect(DataTicket ticket) {
    return new BlobConnection(local.connector(), ticket);
  }
}
