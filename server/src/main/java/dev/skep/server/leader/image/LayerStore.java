package dev.skep.server.leader.image;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.LayerStoreView;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/**
 * The layers and configurations of pushed images on one node. Implementations are thread-safe.
 * Calls block, and can be interrupted. The messages of their exceptions are written for users.
 */
public interface LayerStore extends AutoCloseable {
  /** Returns the selected blobs and images. It reads no blob. */
  LayerStoreView query(LayerQuery query) throws IOException;

  /** Returns a blob as stored. The caller must verify the content, and close the stream. */
  InputStream read(String digest) throws IOException;

  /**
   * Verifies a blob and returns when it is on disk. It is kept for an hour, or until the client
   * commits an image with it.
   *
   * @param content plain or compressed with gzip
   * @throws IOException if the content does not match the digest, or exceeds the client's space
   */
  Blob write(String digest, Client client, InputStream content) throws IOException;

  /**
   * Records an image and returns when the record is on disk.
   *
   * @throws IOException if the store lacks one of the image's blobs
   */
  void commit(Image image, Client client) throws IOException;

  /** Removes an image unless it was pushed again, and deletes the blobs that nothing else needs. */
  void remove(Image image) throws IOException;

  /** Reads a blob, and deletes it if it is corrupt. */
  void verify(String digest) throws IOException;

  /** Deletes the blobs that nothing needs, and starts to verify those that are due. */
  void maintain() throws IOException;

  @Override
  void close();

  /**
   * The client to which stored bytes are charged.
   *
   * @param administrator whether the client may use all space before the disk's margin
   */
  record Client(String name, boolean administrator) {
    /** The cluster itself, when it replaces a lost copy. */
    public static final Client CLUSTER = new Client("", false);

    public Client {
      name = Immutable.string(name);
    }

    LayerQuery keep(List<String> digests) {
      return new LayerQuery(name, administrator, digests, false, true, false);
    }

    LayerQuery release(List<String> digests) {
      return new LayerQuery(name, administrator, digests, false, false, true);
    }
  }
}
