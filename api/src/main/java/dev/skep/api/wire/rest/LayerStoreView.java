package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.value.PushedImage;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The part of a node's layer store that a {@link LayerQuery} selects. It can come from a
 * compromised worker, so invalid values are rejected.
 *
 * @param roomBytes how many more bytes the query's client may store
 * @param spareBytes how many more bytes fit without approaching disk pressure
 * @param blobs the selected blobs, and those of the selected images
 * @param images the selected images
 * @param leaving whether the node is about to leave the cluster, so that its copies do not count
 */
public record LayerStoreView(
    long roomBytes, long spareBytes, List<Blob> blobs, List<Image> images, boolean leaving) {
  /** Maximum size of a layer, both as stored and after decompression. */
  public static final long MAX_LAYER_BYTES = 64L << 30;

  /** Maximum number of an image's layers. The Docker Engine supports no more. */
  public static final int MAX_LAYERS = 128;

  /** Maximum number of clients that are recorded for an image. */
  public static final int MAX_CLIENTS = 4;

  private static final int MAX_CLIENT_LENGTH = 1024;
  private static final Instant LATEST_TIME = Instant.parse("9999-01-01T00:00:00Z");
  private static final Pattern DIGEST = Pattern.compile("sha256:[0-9a-f]{64}");

  public LayerStoreView {
    blobs = Immutable.list(blobs);
    images = Immutable.list(images);
  }

  /** Returns whether a string has the form {@code sha256:HEX}. */
  public static boolean isDigest(String text) {
    return DIGEST.matcher(text).matches();
  }

  /**
   * A layer or an image configuration.
   *
   * @param digest the digest of the uncompressed content, which is a layer's diff ID
   * @param storedDigest the digest of the file, which differs if it is compressed with gzip
   * @param bytes the size of the file
   * @param unpackedBytes the size of the uncompressed content
   */
  public record Blob(String digest, String storedDigest, long bytes, long unpackedBytes) {
    public Blob {
      if (!isDigest(Immutable.string(digest))
          || !isDigest(Immutable.string(storedDigest))
          || Math.min(bytes, unpackedBytes) < 0
          || Math.max(bytes, unpackedBytes) > MAX_LAYER_BYTES) {
        throw new IllegalArgumentException("a blob has an invalid digest or size");
      }
    }
  }

  /**
   * The record of an image, which keeps its configuration and layers from being collected.
   *
   * @param name (required) the reference of the image
   * @param layers (required) the diff IDs, from the base to the top
   * @param pushedAt (required) the time of the latest push, which also serves as the record's
   *     version
   * @param pushedBy (required) the first clients that pushed the image
   */
  public record Image(String name, List<String> layers, Instant pushedAt, List<String> pushedBy) {
    public Image {
      layers = Immutable.list(layers);
      pushedBy = Immutable.list(pushedBy).stream().distinct().limit(MAX_CLIENTS).toList();
      if (!PushedImage.matches(Immutable.string(name))
          || layers.size() > MAX_LAYERS
          || !layers.stream().allMatch(LayerStoreView::isDigest)) {
        throw new IllegalArgumentException("an image has an invalid name or invalid layers");
      } else if (pushedAt == null
          || pushedAt.isBefore(Instant.EPOCH)
          || pushedAt.isAfter(LATEST_TIME)
          || pushedBy.stream().anyMatch(client -> client.length() > MAX_CLIENT_LENGTH)) {
        throw new IllegalArgumentException("an image has an invalid time or an invalid client");
      }
    }

    /** Returns the digest of the configuration. */
    public String config() {
      return "sha256:" + name.substring(name.lastIndexOf('-') + 1);
    }

    /** Returns the distinct digests of the configuration and the layers. */
    public List<String> digests() {
      return Stream.concat(Stream.of(config()), layers.stream()).distinct().toList();
    }
  }
}
