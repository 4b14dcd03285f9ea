package dev.skep.agent.logs;

import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.NodeLog;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;

/**
 * One file of the {@link LogArchive}. It is compressed with gzip, and contains a line of JSON that
 * describes the log, followed by the engine's log stream with timestamps.
 *
 * @param sizeBytes the size of the file
 * @param archivedAt the time at which the file was written
 */
public record ArchivedLog(NodeLog log, Path file, long sizeBytes, Instant archivedAt) {
  /** Far more than the names and the shortened error of a header need. */
  private static final int MAX_HEADER_BYTES = 16 * 1024;

  private static final int BUFFER_BYTES = 8 * 1024;

  /** The stack, service, task and container, so that a damaged file can be attributed. */
  private static final Pattern FILE_NAME =
      Pattern.compile("([^@]*)@([^@]*)@([^@]*)@([^@]*)\\.log\\.gz");

  private static final Pattern SAFE_NAME = Pattern.compile("[\\w.-]{0,64}");

  static String fileName(NodeLog log) {
    return "%s@%s@%s@%s.log.gz"
        .formatted(safe(log.stack()), safe(log.service()), safe(log.task()), safe(log.container()));
  }

  private static String safe(String name) {
    return SAFE_NAME.matcher(name).matches() ? name : "";
  }

  static void writeHeader(NodeLog log, OutputStream out) throws IOException {
    out.write((ApiCodec.encode(log) + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Reads the description of a file, or returns empty if its name is not that of a log. A damaged
   * file is described by its name, so that only requests for its log report the damage.
   */
  static Optional<ArchivedLog> load(Path file) throws IOException {
    Matcher name = FILE_NAME.matcher(String.valueOf(file.getFileName()));
    if (!name.matches()) {
      return Optional.empty();
    }
    BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
    Instant time = attributes.lastModifiedTime().toInstant();
    NodeLog log;
    // Unlike a channel, this stream is not closed by an interrupt, which would look like damage.
    try (InputStream raw = new FileInputStream(file.toFile());
        InputStream in = new BufferedInputStream(new GZIPInputStream(raw), 1024)) {
      log = ApiCodec.decodeUntrusted(readHeader(in), NodeLog.class);
    } catch (IOException | IllegalArgumentException _) {
      log =
          new NodeLog(
              name.group(4),
              name.group(3),
              name.group(2),
              name.group(2),
              "",
              name.group(1),
              Instant.EPOCH,
              time,
              true,
              false,
              "",
              "");
    }
    return Optional.of(new ArchivedLog(log, file, attributes.size(), time));
  }

  /**
   * Opens the engine's log stream. If the file is damaged, this method or a later read throws.
   *
   * @throws java.nio.file.NoSuchFileException if the log has been deleted
   */
  public InputStream open() throws IOException {
    InputStream raw = Files.newInputStream(file);
    try {
      InputStream in = new BufferedInputStream(new GZIPInputStream(raw, BUFFER_BYTES));
      var _ = readHeader(in);
      return in;
    } catch (IOException e) {
      raw.close();
      throw e;
    }
  }

  private static String readHeader(InputStream in) throws IOException {
    ByteArrayOutputStream header = new ByteArrayOutputStream();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0 || header.size() > MAX_HEADER_BYTES) {
        throw new IOException("the header is invalid");
      }
      header.write(next);
    }
    return header.toString(StandardCharsets.UTF_8);
  }
}
