package dev.skep.agent.transfer;

import dev.skep.net.netlink.FileHandle;
import java.math.BigDecimal;
import java.net.ProtocolException;

/**
 * A file of a volume, as find(1) describes it. Each character of a string is one byte, so names
 * need no valid encoding, and compare like those that sort(1) has ordered.
 *
 * @param type the type, such as {@code f} for a regular file and {@code d} for a directory
 * @param attributes the modification time, mode, owner, and group
 * @param blocks the disk usage in blocks of 512 bytes
 * @param changed the ctime in seconds, with a fraction
 * @param path the path in the sandbox, which is {@link #ROOT} or below it
 */
record ListedFile(
    char type,
    long size,
    String attributes,
    long links,
    long blocks,
    String inode,
    String changed,
    String path) {
  /** The path of the volume in the sandbox. */
  static final String ROOT = "/volume";

  /** The format for the option -printf of find(1). */
  static final String FORMAT = "%y %s %T@,%m,%U,%G %n %b %i %C@ %p\\0";

  /** The number of fields in the format. The path is the last one. */
  static final int FIELDS = 8;

  /** The length from which rsync and rm cannot use a path. */
  static final int PATH_MAX = 4096;

  private static final int BLOCK_BYTES = 512;

  /** A smaller file can be stored in its inode, and then has no blocks. */
  private static final long MIN_HOLE_BYTES = 4096;

  private static final int MAX_PRINTED_CHARACTERS = 200;

  /**
   * Parses a line in {@link #FORMAT}, which may be from a compromised node.
   *
   * @throws ProtocolException if it is malformed, or if its path is too long or outside the volume
   */
  static ListedFile parse(String line) throws ProtocolException {
    String[] fields = line.split(" ", FIELDS);
    try {
      if (fields.length == FIELDS && fields[0].length() == 1) {
        ListedFile file =
            new ListedFile(
                line.charAt(0),
                Long.parseLong(fields[1]),
                fields[2],
                Long.parseLong(fields[3]),
                Long.parseLong(fields[4]),
                fields[5],
                fields[6],
                fields[7]);
        if (!isInsideVolume(file.path)) {
          throw new ProtocolException(
              "the source listed a path outside the volume: " + printable(file.path));
        } else if (file.path.length() >= PATH_MAX) {
          throw new ProtocolException(
              "the volume has a path that is too long to copy; delete or move " + file.name());
        }
        return file;
      }
    } catch (NumberFormatException _) {
      // Reported below.
    }
    throw new ProtocolException("the list of files has a malformed entry: " + printable(line));
  }

  static boolean isInsideVolume(String path) {
    if (!path.startsWith(ROOT + "/")) {
      return path.equals(ROOT);
    }
    // A pass checks each file several times, also while the service is stopped.
    for (int start = ROOT.length() + 1; start <= path.length(); ) {
      int slash = path.indexOf('/', start);
      int length = (slash < 0 ? path.length() : slash) - start;
      // This matches an empty component, ".", and "..".
      if (path.regionMatches(start, "..", 0, length)) {
        return false;
      }
      start += length + 1;
    }
    return true;
  }

  /** Returns a shortened string in which all but printable ASCII characters are replaced. */
  static String printable(String text) {
    return text.substring(0, Math.min(text.length(), MAX_PRINTED_CHARACTERS))
        .replaceAll("[^ -~]", "?");
  }

  /** Returns the path relative to the volume, for messages. */
  String name() {
    return nameOf(path);
  }

  /** Returns a path in the sandbox relative to the volume, for messages. */
  static String nameOf(String path) {
    return printable("." + path.substring(ROOT.length()));
  }

  /** Returns a string that changes with each change of the file, if its ctime is settled. */
  String version() {
    return inode + "@" + changed;
  }

  /** Returns the {@link #version} that a list would have. find(1) prints ten decimal places. */
  static String versionOf(FileHandle.Status status) {
    String nanos = Integer.toString(1_000_000_000 + status.changed().nanos()).substring(1);
    return Long.toUnsignedString(status.inode())
        + "@"
        + status.changed().seconds()
        + "."
        + nanos
        + "0";
  }

  /** Returns whether the ctime is before an epoch second. */
  boolean changedBefore(long seconds) {
    try {
      int point = changed.indexOf('.');
      return Long.parseLong(changed, 0, point < 0 ? changed.length() : point, 10) < seconds;
    } catch (NumberFormatException _) {
      return false;
    }
  }

  /** Returns whether a file is the listed one. A new file can reuse the number of an inode. */
  boolean isSameFile(FileHandle.Status status) {
    return inode.equals(Long.toUnsignedString(status.inode()))
        && isDirectory() == status.isDirectory()
        && isRegular() == status.isRegular();
  }

  /** Returns whether a file is the listed one, and still has its ctime. */
  boolean isSameVersion(FileHandle.Status status) {
    FileHandle.Time time = status.changed();
    BigDecimal seconds =
        BigDecimal.valueOf(time.seconds()).add(BigDecimal.valueOf(time.nanos(), 9));
    return isSameFile(status) && seconds.compareTo(new BigDecimal(changed)) == 0;
  }

  boolean isDirectory() {
    return type == 'd';
  }

  boolean isRegular() {
    return type == 'f';
  }

  boolean isLinked() {
    return links > 1 && !isDirectory();
  }

  /** Returns whether the file uses less space than its size, as a file with holes does. */
  boolean isSparse() {
    return contentBytes() - blocks * BLOCK_BYTES >= MIN_HOLE_BYTES;
  }

  /** Returns the number of bytes that rsync reads. */
  long contentBytes() {
    return isRegular() ? size : 0;
  }

  /** Returns the size without the holes, which is positive unless the file is empty. */
  long dataBytes() {
    return isSparse() ? Math.max(1, blocks * BLOCK_BYTES) : contentBytes();
  }

  /** Returns the disk usage, which the hard links of a file share. */
  long usedBytes() {
    return blocks * BLOCK_BYTES / (isLinked() ? links : 1);
  }

  /** Returns whether another file has the same type, size, modification time, mode, and owner. */
  boolean resembles(ListedFile other) {
    return type == other.type
        && (isDirectory() || size == other.size)
        && attributes.equals(other.attributes);
  }
}
