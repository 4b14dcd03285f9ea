package dev.skep.server.leader.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.server.leader.image.LayerTransfers.Layer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/**
 * Writes an image as an archive that both image stores load. The classic store reads {@code
 * manifest.json}, and only the OCI manifest lets the containerd store accept omitted layers. The
 * manifests come last, so an archive whose layers fail verification creates no image.
 */
final class ImageArchive {
  private static final String MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json";
  private static final String CONFIG_TYPE = "application/vnd.oci.image.config.v1+json";
  private static final String LAYER_TYPE = "application/vnd.oci.image.layer.v1.tar";

  private static final int BLOCK_BYTES = 512;

  /**
   * The content bypasses the library's stream, which would copy and write each block separately.
   */
  private final OutputStream output;

  /**
   * The start of each blob's name. containerd locks an unfinished file by its name, and resumes it
   * in any later load, so no two loads may share a name. A digest would not do, because the name is
   * sent before the content is verified.
   */
  private final String prefix = UUID.randomUUID() + "-";

  ImageArchive(OutputStream target) {
    this.output = target;
  }

  /** Adds an untrusted layer, and fails unless it is exactly as described. */
  void addLayer(Layer layer, InputStream content) throws IOException {
    long size = layer.blob().bytes();
    startEntry(nameOf(layer.blob()), size);
    BlobVerifier.copy(layer, content, new EntryOutput(size));
    endEntry(size);
  }

  /**
   * Writes the configuration and the manifests.
   *
   * @param layers all layers of the image, including those that were omitted
   */
  void finish(ImageConfig config, List<Blob> layers) throws IOException {
    String name = config.image().toString();
    byte[] configBytes = config.bytes();
    byte[] manifest =
        json(
            object(
                Map.of(
                    "schemaVersion", Tree.of(2),
                    "mediaType", Tree.of(MANIFEST_TYPE),
                    "config",
                        object(
                            descriptor(
                                CONFIG_TYPE, config.image().configDigest(), configBytes.length)),
                    "layers", Tree.of(layers.stream().map(ImageArchive::descriptor).toList()))));
    Map<String, Tree> entry =
        descriptor(MANIFEST_TYPE, BlobVerifier.digestOf(manifest), manifest.length);
    entry.put("annotations", Tree.ofStringMap(Map.of("io.containerd.image.name", name)));
    Tree classic =
        object(
            Map.of(
                "Config", Tree.of(prefix + "config"),
                "RepoTags", Tree.ofStrings(List.of(name)),
                "Layers", Tree.ofStrings(layers.stream().map(this::nameOf).toList())));
    addFile(prefix + "config", configBytes);
    addFile(prefix + "manifest", manifest);
    addFile("oci-layout", json(Tree.ofStringMap(Map.of("imageLayoutVersion", "1.0.0"))));
    addFile(
        "index.json",
        json(
            object(
                Map.of(
                    "schemaVersion", Tree.of(2), "manifests", Tree.of(List.of(object(entry)))))));
    addFile("manifest.json", json(Tree.of(List.of(classic))));
    output.write(new byte[2 * BLOCK_BYTES]);
  }

  private String nameOf(Blob layer) {
    // The name must fit the 100 bytes of a tar header.
    return prefix + layer.digest().substring(layer.digest().length() - 60);
  }

  private static Tree descriptor(Blob layer) {
    String type = layer.storedDigest().equals(layer.digest()) ? LAYER_TYPE : LAYER_TYPE + "+gzip";
    return object(descriptor(type, layer.storedDigest(), layer.bytes()));
  }

  private static Map<String, Tree> descriptor(String mediaType, String digest, long size) {
    return new HashMap<>(
        Map.of("mediaType", Tree.of(mediaType), "digest", Tree.of(digest), "size", Tree.of(size)));
  }

  /** Sorts the keys, because the containerd store derives the image ID from the manifest. */
  private static Tree object(Map<String, ? extends Tree> fields) {
    return Tree.of(new TreeMap<>(fields));
  }

  private static byte[] json(Tree tree) {
    return JsonWriter.compact(tree).getBytes(UTF_8);
  }

  private void addFile(String name, byte[] content) throws IOException {
    startEntry(name, content.length);
    output.write(content);
    endEntry(content.length);
  }

  private void startEntry(String name, long size) throws IOException {
    TarArchiveEntry entry = new TarArchiveEntry(name);
    entry.setSize(size);
    // This stream writes only the header, and is not closed because it expects the content.
    TarArchiveOutputStream header = new TarArchiveOutputStream(output);
    header.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_STAR);
    header.putArchiveEntry(entry);
  }

  private void endEntry(long size) throws IOException {
    output.write(new byte[Math.floorMod(-size, BLOCK_BYTES)]);
  }

  /** Rejects content beyond an entry's size, which the engine would read as further entries. */
  private final class EntryOutput extends OutputStream {
    private long remaining;

    EntryOutput(long size) {
      remaining = size;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      remaining -= length;
      if (remaining < 0) {
        throw new BlobVerifier.InvalidBlobException("it is larger than its holder reported");
      }
      output.write(bytes, offset, length);
    }
  }
}
