package dev.skep.agent.fencing;

import dev.skep.api.util.AtomicFile;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;

/**
 * A text file that lists the singleton task leases on this host. It is replaced atomically, so
 * readers always see a consistent state. It does not need to be durable, because a host crash also
 * stops the containers that hold the leases.
 */
final class LeaseFile {
  private static final String HEADER = "skep-leases 2";

  /** A charset that decodes every byte as exactly one character, so that decoding never fails. */
  private static final Charset CHARSET = StandardCharsets.ISO_8859_1;

  private final Path file;
  private final String bootId;

  /**
   * The lease of one task.
   *
   * @param task the task ID
   * @param container the ID of the task's container, or an empty string if it has none yet
   * @param deadline the expiry time on the boot clock, in milliseconds
   */
  record Lease(String task, String container, long deadline) {}

  /**
   * The content of the lease file.
   *
   * @param lastContactAt the send time, on the boot clock, of the latest request that a manager
   *     responded to
   * @param leases the leases, one per task
   */
  record Content(long lastContactAt, List<Lease> leases) {
    Content {
      leases = List.copyOf(leases);
    }

    static Content empty() {
      return new Content(0, List.of());
    }
  }

  /**
   * Creates a handle for the lease file.
   *
   * @param directory the directory of the file, which must exist
   * @param bootId the ID of the current boot; content written during another boot is ignored
   */
  LeaseFile(Path directory, String bootId) {
    this.file = directory.resolve("leases");
    this.bootId = bootId;
  }

  void write(Content content) throws IOException {
    StringBuilder text = new StringBuilder();
    text.append(bootId).append(' ').append(content.lastContactAt()).append('\n');
    for (Lease lease : content.leases()) {
      String container = lease.container().isEmpty() ? "-" : lease.container();
      text.append(lease.task()).append(' ').append(container);
      text.append(' ').append(lease.deadline()).append('\n');
    }
    AtomicFile.writeWithoutSync(file, withHeader(text.toString()).getBytes(CHARSET));
  }

  /**
   * Prepends a header with a checksum of the body, because a single corrupt digit could extend a
   * lease.
   */
  private static String withHeader(String body) {
    CRC32 checksum = new CRC32();
    checksum.update(body.getBytes(CHARSET));
    return HEADER + ' ' + checksum.getValue() + '\n' + body;
  }

  /**
   * Returns the file's content, or empty content if it was written during another boot.
   *
   * @throws java.nio.file.NoSuchFileException if the file does not exist
   * @throws IOException if the file is unreadable or corrupt
   */
  Content read() throws IOException {
    String text = Files.readString(file, CHARSET);
    String body = text.substring(text.indexOf('\n') + 1);
    if (!text.equals(withHeader(body))) {
      throw new IOException(
          "%s (%s bytes) is corrupt or was written by a different version of skepd"
              .formatted(file, text.length()));
    }
    List<String> lines = body.lines().toList();
    String[] first = lines.getFirst().split(" ", -1);
    if (!first[0].equals(bootId)) {
      return Content.empty();
    }
    List<Lease> leases = new ArrayList<>();
    for (String line : lines.subList(1, lines.size())) {
      String[] fields = line.split(" ", -1);
      String container = fields[1].equals("-") ? "" : fields[1];
      leases.add(new Lease(fields[0], container, Long.parseLong(fields[2])));
    }
    return new Content(Long.parseLong(first[1]), leases);
  }
}
