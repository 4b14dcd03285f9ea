package dev.skep.server.leader.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.leader.volume.ArchiveReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites an untrusted {@code docker save} archive as a stream, so that loading it can create only
 * the expected image. Files are renamed, which hides all original manifests and tags from the
 * engine. A new manifest is appended only after the configuration and all layers were verified.
 *
 * <p>Both image stores write the whole archive to disk, and then unpack its layers as well. The
 * copy fails as soon as that would exceed the {@link LoadBudget}, and nothing is unpacked.
 */
final class ImageArchiveFilter {
  /** Maximum total size of the files, both as stored and after decompression. */
  private static final long MAX_BYTES = 64L << 30;

  /** Maximum number of entries. An image has up to 127 layers, with up to four entries each. */
  private static final int MAX_ENTRIES = 4_096;

  /** Maximum size of the image configuration, which is held in memory. */
  private static final int MAX_CONFIG_BYTES = 512 * 1024;

  /** Number of bytes between checks of the budget. */
  private static final long BUDGET_CHECK_BYTES = 32L << 20;

  private static final int CHUNK_BYTES = 64 * 1024;
  private static final byte[] GZIP_MAGIC = {0x1f, (byte) 0x8b};

  private final PushedImage image;
  private final TarArchiveOutputStream output;
  private final LoadBudget budget;

  /**
   * The start of each file's name. containerd locks an unfinished file by its name, and resumes it
   * in any later load, so no two loads may share a name. A digest would not do, because the name is
   * sent before the content is verified.
   */
  private final String prefix = UUID.randomUUID() + "-";

  /** The new name of each file, by the digest of its uncompressed content. */
  private final Map<String, String> files = new HashMap<>();

  private byte @Nullable [] config;
  private long storedBytes;
  private long uncompressedBytes;
  private long checkedBytes;

  private ImageArchiveFilter(PushedImage image, OutputStream target, LoadBudget budget) {
    this.budget = budget;
    this.image = image;
    this.output = new TarArchiveOutputStream(target);
    output.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_STAR);
  }

  /**
   * Copies an archive, and leaves both streams open.
   *
   * @throws IOException if a stream fails, the archive does not contain the complete image, or the
   *     image does not fit, in which case the output cannot be loaded
   */
  static void copy(PushedImage image, InputStream source, OutputStream target, LoadBudget budget)
      throws IOException {
    ImageArchiveFilter filter = new ImageArchiveFilter(image, target, budget);
    ArchiveReader reader = new ArchiveReader(source);
    int count = 0;
    for (TarArchiveEntry entry = reader.nextEntry(); entry != null; entry = reader.nextEntry()) {
      if (++count > MAX_ENTRIES) {
        throw new IOException("the archive has more than " + MAX_ENTRIES + " entries");
      }
      // Directories and links have no content.
      if (entry.getSize() > 0) {
        filter.copyFile(filter.prefix + count, entry.getSize(), reader.content());
      }
    }
    filter.finish();
    target.flush();
  }

  private void copyFile(String name, long size, InputStream content) throws IOException {
    storedBytes = addWithinLimit(storedBytes, size);
    InputStream file = content;
    if (size <= MAX_CONFIG_BYTES) {
      byte[] bytes = content.readAllBytes();
      if (HexFormat.of().formatHex(sha256().digest(bytes)).equals(image.digest())) {
        config = bytes;
        return;
      }
      file = new ByteArrayInputStream(bytes);
    } else {
      budget.require(uncompressedBytes + 2 * size);
    }
    startEntry(name, size);
    InputStream copied = new CopyingStream(file, output);
    files.put(uncompressedDigest(copied), name);
    copied.transferTo(OutputStream.nullOutputStream());
    output.closeArchiveEntry();
  }

  private String uncompressedDigest(InputStream file) throws IOException {
    PushbackInputStream stream = new PushbackInputStream(file, GZIP_MAGIC.length);
    byte[] start = stream.readNBytes(GZIP_MAGIC.length);
    stream.unread(start);
    MessageDigest digest = sha256();
    try (InputStream plain =
        Arrays.equals(start, GZIP_MAGIC) ? new GZIPInputStream(stream, CHUNK_BYTES) : stream) {
      byte[] chunk = new byte[CHUNK_BYTES];
      for (int count = plain.read(chunk); count >= 0; count = plain.read(chunk)) {
        uncompressedBytes = addWithinLimit(uncompressedBytes, count);
        digest.update(chunk, 0, count);
        if (storedBytes + uncompressedBytes - checkedBytes >= BUDGET_CHECK_BYTES) {
          checkedBytes = storedBytes + uncompressedBytes;
          budget.require(uncompressedBytes);
        }
      }
    }
    return "sha256:" + HexFormat.of().formatHex(digest.digest());
  }

  private static long addWithinLimit(long total, long bytes) throws IOException {
    if (bytes > MAX_BYTES - total) {
      throw new IOException("the image is larger than " + (MAX_BYTES >> 30) + " GiB");
    }
    return total + bytes;
  }

  private void finish() throws IOException {
    byte[] found = config;
    if (found == null) {
      throw new IOException("the archive is incomplete or contains a different image");
    }
    Tree manifest =
        Tree.of(
            Map.of(
                "Config",
                Tree.of(prefix + "config"),
                "RepoTags",
                Tree.ofStrings(List.of(image.toString())),
                "Layers",
                Tree.ofStrings(layerFiles(found))));
    budget.reserve(uncompressedBytes);
    writeFile(prefix + "config", found);
    writeFile("manifest.json", JsonWriter.compact(Tree.of(List.of(manifest))).getBytes(UTF_8));
    output.finish();
  }

  private List<String> layerFiles(byte[] json) throws IOException {
    Tree parsed;
    try {
      parsed = JsonReader.read(new String(json, UTF_8));
    } catch (IllegalArgumentException e) {
      throw new IOException("the image configuration is not valid JSON", e);
    }
    if (!parsed.at("os").text().equals("linux")
        || !parsed.at("architecture").text().equals(image.architecture())) {
      throw new IOException("the image was not built for linux/" + image.architecture());
    }
    List<String> layers = new ArrayList<>();
    for (Tree digest : parsed.at("rootfs").at("diff_ids").items()) {
      String file = files.get(digest.text());
      if (file == null) {
        throw new IOException(
            "layer %d is missing, modified, or compressed in a format other than gzip"
                .formatted(layers.size() + 1));
      }
      layers.add(file);
    }
    return layers;
  }

  private void writeFile(String name, byte[] content) throws IOException {
    startEntry(name, content.length);
    output.write(content);
    output.closeArchiveEntry();
  }

  private void startEntry(String name, long size) throws IOException {
    TarArchiveEntry entry = new TarArchiveEntry(name);
    entry.setSize(size);
    output.putArchiveEntry(entry);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Writes all bytes that are read to another stream. Closing it has no effect. */
  private static final class CopyingStream extends InputStream {
    private final InputStream source;
    private final OutputStream copy;

    CopyingStream(InputStream source, OutputStream copy) {
      this.source = source;
      this.copy = copy;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      int count = source.read(buffer, offset, length);
      if (count > 0) {
        copy.write(buffer, offset, count);
      }
      return count;
    }

    @Override
    public int available() throws IOException {
      return source.available();
    }
  }
}
