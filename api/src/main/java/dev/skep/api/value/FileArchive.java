package dev.skep.api.value;

import dev.skep.api.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UTFDataFormatException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * A project's file or directory that is stored in a secret. A node mounts it read-only in
 * containers, or fills a new volume with it.
 *
 * <p>An archive contains only regular files and directories, and its paths cannot leave its root.
 * It has no timestamps, so equal files have equal encodings. Not thread-safe.
 *
 * <p>The encoding is a zlib stream (RFC 1950) in the notation of {@link java.io.DataOutput}: the
 * number of entries, followed by each entry's path (UTF), mode, owner, group and length (integers),
 * and content. A directory has the length -1. Parents precede their children.
 */
public final class FileArchive {
  /** Label of a secret that contains an archive. Its value is the path in the Compose file. */
  public static final String LABEL = "dev.skep.mount.source";

  /** Maximum total size of the files, in bytes. Each task has a copy in its node's memory. */
  public static final int MAX_BYTES = 4 << 20;

  /** Exclusive upper limit on the size of the encoding, in bytes, which is that of a secret. */
  public static final int MAX_ENCODED_BYTES = 512_000;

  /** Maximum number of files and directories. Each file occupies at least one page of memory. */
  public static final int MAX_ENTRIES = 1000;

  /** Maximum memory for all archives of a task, in bytes. The largest archive fits on its own. */
  private static final int MAX_TASK_BYTES = 8 << 20;

  /** The unit in which a tmpfs allocates memory on most nodes, in bytes. */
  private static final int PAGE_BYTES = 4096;

  /** Maximum number of nested directories. The limit also ends a loop of symbolic links. */
  private static final int MAX_DEPTH = 32;

  /** Maximum length of a file name on Linux, in bytes. */
  private static final int MAX_NAME_BYTES = 255;

  /** Maximum length of a path, in bytes, which leaves room for a prefix within Linux's limit. */
  private static final int MAX_PATH_BYTES = 2048;

  private static final int PERMISSIONS = 0777;
  private static final int READ_AND_EXECUTE = 05;
  private static final int DIRECTORY = -1;
  private static final String TOO_LARGE =
      "; mount only the files that the container needs, or copy them into the image or a named volume";

  private final SortedMap<String, Entry> entries = new TreeMap<>();
  private int bytes;

  /**
   * A file or directory.
   *
   * @param path the path relative to the root, with slashes; empty for the root itself
   * @param mode the permission bits; the setuid, setgid and sticky bits are dropped
   * @param uid the owner's ID
   * @param gid the group's ID
   * @param content the content of a file, or null for a directory
   */
  public record Entry(String path, int mode, int uid, int gid, @Nullable Bytes content) {
    public Entry {
      mode &= PERMISSIONS;
    }

    /** Returns a copy with another owner and group. */
    public Entry withOwner(int user, int group) {
      return new Entry(path, mode, user, group, content);
    }

    /**
     * Replaces the owner and group with root unless they can read or execute more than others. The
     * same files then have the same archive for each user who deploys them.
     */
    public Entry forReadOnlyMount() {
      return ((mode >> 6 | mode >> 3) & ~mode & READ_AND_EXECUTE) == 0 ? withOwner(0, 0) : this;
    }
  }

  /**
   * Returns a copy in which each entry is replaced.
   *
   * @throws IOException if a new entry is invalid
   */
  public FileArchive map(UnaryOperator<Entry> mapper) throws IOException {
    FileArchive mapped = new FileArchive();
    for (Entry entry : entries.values()) {
      mapped.add(mapper.apply(entry));
    }
    return mapped;
  }

  /**
   * Adds a directory and its parents unless they exist, as the engine does for a bind mount.
   *
   * @throws IOException if the path is invalid or a limit is exceeded
   */
  public void addDirectories(String path) throws IOException {
    String current = "";
    for (String name : List.of(("/" + path).split("/", -1))) {
      current = child(current, name);
      if (!entries.containsKey(current)) {
        add(new Entry(current, 0755, 0, 0, null));
      }
    }
  }

  /**
   * Adds an entry after its parent.
   *
   * @throws IOException if the path is invalid or a limit is exceeded
   */
  public void add(Entry entry) throws IOException {
    checkPath(entry.path());
    if (entries.size() >= MAX_ENTRIES) {
      throw new IOException(
          "it has more than " + MAX_ENTRIES + " files and directories" + TOO_LARGE);
    }
    bytes += entry.content() == null ? 0 : entry.content().length();
    checkSize(bytes);
    entries.put(entry.path(), entry);
  }

  private static void checkSize(int size) throws IOException {
    if (size > MAX_BYTES) {
      throw new IOException("it is larger than " + (MAX_BYTES >> 20) + " MiB" + TOO_LARGE);
    }
  }

  /** The messages omit the path, because it can be part of a secret. */
  private void checkPath(String path) throws IOException {
    if (entries.containsKey(path)) {
      throw new IOException("the archive has a duplicate path");
    } else if (path.isEmpty()) {
      return;
    }
    List<String> names = List.of(path.split("/", -1));
    if (names.contains("") || names.contains(".") || names.contains("..") || path.contains("\0")) {
      throw new IOException("the archive has a path that is invalid or leaves the mount");
    } else if (names.size() > MAX_DEPTH) {
      throw new IOException(
          "it has more than %s levels of directories; check for a loop of symbolic links"
              .formatted(MAX_DEPTH));
    } else if (length(names.getLast()) > MAX_NAME_BYTES || length(path) > MAX_PATH_BYTES) {
      throw new IOException("it has a file name or path that is too long; rename the file");
    }
    @Nullable Entry parent = entries.get(path.substring(0, Math.max(0, path.lastIndexOf('/'))));
    if (parent == null || parent.content() != null) {
      throw new IOException("the archive has a path whose parent is not a directory");
    }
  }

  private static int length(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  /** Returns the path of a child of the entry with the given path. */
  public static String child(String parent, String name) {
    return parent.isEmpty() ? name : parent + "/" + name;
  }

  /** Returns the entries sorted by path, so that parents precede their children. */
  public List<Entry> entries() {
    return List.copyOf(entries.values());
  }

  /** Returns the memory that the extracted entries occupy, in bytes: at least one page each. */
  public long memoryBytes() {
    return entries.values().stream()
        .mapToLong(entry -> entry.content() == null ? 0 : entry.content().length())
        .map(length -> Math.max(1, Math.ceilDiv(length, PAGE_BYTES)) * PAGE_BYTES)
        .sum();
  }

  /**
   * Returns an error message if the archives of a task need too much memory. Quotas and placement
   * do not count this memory, so it must be small.
   *
   * @param bytes the sum of {@link #memoryBytes} for the task's mounts
   */
  public static Optional<String> validateTaskMemory(long bytes) {
    return bytes <= MAX_TASK_BYTES
        ? Optional.empty()
        : Optional.of(
            "the project files of a task need more than %s MiB of memory in total%s"
                .formatted(MAX_TASK_BYTES >> 20, TOO_LARGE));
  }

  /**
   * Returns the encoded archive.
   *
   * @throws IOException if it is too large for a secret
   */
  public Bytes encode() throws IOException {
    ByteArrayOutputStream encoded = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(new DeflaterOutputStream(encoded))) {
      out.writeInt(entries.size());
      for (Entry entry : entries.values()) {
        out.writeUTF(entry.path());
        out.writeInt(entry.mode());
        out.writeInt(entry.uid());
        out.writeInt(entry.gid());
        out.writeInt(entry.content() == null ? DIRECTORY : entry.content().length());
        out.write(entry.content() == null ? new byte[0] : entry.content().toArray());
      }
    }
    if (encoded.size() >= MAX_ENCODED_BYTES) {
      throw new IOException(
          "it has %s KiB after compression, and must have less than %s KiB%s"
              .formatted(encoded.size() >> 10, MAX_ENCODED_BYTES >> 10, TOO_LARGE));
    }
    return Bytes.of(encoded.toByteArray());
  }

  /**
   * Decodes an untrusted archive, which has at least the root entry.
   *
   * @throws IOException if it is malformed or exceeds a limit; the message has none of its content
   */
  public static FileArchive decode(Bytes encoded) throws IOException {
    FileArchive archive = new FileArchive();
    try (DataInputStream in =
        new DataInputStream(new InflaterInputStream(new ByteArrayInputStream(encoded.toArray())))) {
      for (int remaining = in.readInt(); remaining > 0; remaining--) {
        archive.add(
            new Entry(in.readUTF(), in.readInt(), in.readInt(), in.readInt(), readContent(in)));
      }
      if (archive.entries.isEmpty() || in.read() >= 0) {
        throw new EOFException();
      }
    } catch (EOFException | ZipException | UTFDataFormatException e) {
      throw new IOException("the archive is malformed", e);
    }
    return archive;
  }

  private static @Nullable Bytes readContent(DataInputStream in) throws IOException {
    int length = in.readInt();
    if (length == DIRECTORY) {
      return null;
    } else if (length < 0) {
      throw new EOFException();
    }
    checkSize(length);
    byte[] content = new byte[length];
    in.readFully(content);
    return Bytes.of(content);
  }
}
