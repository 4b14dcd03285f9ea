package dev.skep.server.leader.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.util.AtomicFile;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.LayerStoreView;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The directories and file names of a {@link FileLayerStore}, which synchronizes all changes. */
final class LayerFiles {
  private static final Pattern BLOB_NAME =
      Pattern.compile("([0-9a-f]{64})\\.([0-9a-f]{64})\\.([0-9]{1,11})\\.([0-9]{1,11})");

  private static final Logger LOG = LoggerFactory.getLogger(LayerFiles.class);

  private final Path root;

  LayerFiles(Path root) {
    this.root = root;
  }

  /** Creates the missing directories durably. */
  void createDirectories() throws IOException {
    for (String name : List.of("blobs", "refs", "uploads")) {
      if (!Files.isDirectory(root.resolve(name))) {
        AtomicFile.syncParent(AtomicFile.directory(root.resolve(name)));
        AtomicFile.syncParent(root);
      }
    }
  }

  /** Returns an unused path for a file that is being received. */
  Path newUpload() {
    return root.resolve("uploads").resolve(UUID.randomUUID().toString());
  }

  void deleteUploads() throws IOException {
    AtomicFile.deleteTree(root.resolve("uploads"));
  }

  /** Returns the records of the images, and deletes those that are corrupt. */
  List<Image> readImages() throws IOException {
    List<Image> images = new ArrayList<>();
    for (Path file : list("refs")) {
      try {
        Image image = ApiCodec.decodeUntrusted(AtomicFile.read(file), Image.class);
        if (file.equals(of(image))) {
          images.add(image);
          continue;
        }
      } catch (IllegalArgumentException e) {
        LOG.warn("deleting corrupt image record {}: {}", file, e.getMessage());
      }
      Files.delete(file);
    }
    return images;
  }

  /** Returns the blobs as their file names describe them, without reading the files. */
  List<Blob> listBlobs() throws IOException {
    List<Blob> blobs = new ArrayList<>();
    for (Path file : list("blobs")) {
      Matcher name = BLOB_NAME.matcher(String.valueOf(file.getFileName()));
      if (name.matches()) {
        Blob blob =
            new Blob(
                "sha256:" + name.group(1),
                "sha256:" + name.group(2),
                Math.min(Long.parseLong(name.group(3)), LayerStoreView.MAX_LAYER_BYTES),
                Math.min(Long.parseLong(name.group(4)), LayerStoreView.MAX_LAYER_BYTES));
        if (file.equals(of(blob))) {
          blobs.add(blob);
        }
      }
    }
    return blobs;
  }

  private List<Path> list(String directory) throws IOException {
    try (Stream<Path> files = Files.list(root.resolve(directory))) {
      return files.filter(Files::isRegularFile).toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  /** The name holds all of a blob's metadata, so one rename stores both. */
  Path of(Blob blob) {
    return root.resolve("blobs")
        .resolve(
            hex(blob.digest())
                + "."
                + hex(blob.storedDigest())
                + "."
                + blob.bytes()
                + "."
                + blob.unpackedBytes());
  }

  Path of(Image image) {
    return root.resolve("refs")
        .resolve(hex(BlobVerifier.digestOf(image.name().getBytes(UTF_8))) + ".json");
  }

  static String hex(String digest) {
    return digest.substring(digest.indexOf(':') + 1);
  }
}
