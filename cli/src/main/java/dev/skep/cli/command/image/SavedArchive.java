package dev.skep.cli.command.image;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;

/**
 * Reads the output of {@code docker save} in one pass. The manifest is at its end, so only the name
 * or the content of a file can identify it.
 */
final class SavedArchive {
  private static final int BUFFER_BYTES = 64 * 1024;

  /** The name of a file that is stored under its digest. */
  private static final Pattern BLOB =
      Pattern.compile("(?:blobs/sha256/)?([a-f0-9]{64})(?:\\.json|\\.tar)?");

  /** The end of a layer's name before Engine 25. Its directory is not named after the content. */
  private static final String UNNAMED_LAYER = "/layer.tar";

  /** Receives the layers, manifests and configurations in an archive. */
  @FunctionalInterface
  interface Visitor {
    /**
     * Handles one file, and returns whether to continue with the next.
     *
     * @param digest the digest of the file according to its name, or empty if it is unknown
     * @param metadata whether the file is a manifest or a configuration
     * @param content the file, which the visitor need not read and must not close
     */
    boolean visit(String digest, boolean metadata, InputStream content) throws IOException;
  }

  private SavedArchive() {}

  /** Passes each file to a visitor. Returns false if the visitor stopped before the end. */
  static boolean read(InputStream archive, Visitor visitor) throws IOException {
    TarArchiveInputStream tar =
        new TarArchiveInputStream(new BufferedInputStream(archive, BUFFER_BYTES));
    for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
      Matcher blob = BLOB.matcher(entry.getName());
      boolean named = blob.matches();
      // A layer that occurs twice in an image is a link the second time.
      if (entry.isDirectory()
          || entry.isSymbolicLink()
          || entry.isLink()
          || !(named || entry.getName().endsWith(UNNAMED_LAYER))) {
        continue;
      }
      InputStream content = new BufferedInputStream(tar);
      content.mark(1);
      boolean metadata =
          named && entry.getSize() <= BlobCache.MAX_METADATA_BYTES && content.read() == '{';
      content.reset();
      if (!visitor.visit(named ? Digests.PREFIX + blob.group(1) : "", metadata, content)) {
        return false;
      }
    }
    return true;
  }
}
