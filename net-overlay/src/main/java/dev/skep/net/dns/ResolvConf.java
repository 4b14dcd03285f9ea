package dev.skep.net.dns;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies the DNS servers listed in a {@code resolv.conf} file, in file order (resolv.conf(5)).
 * The file is reloaded when it changes, for example when the host moves to another network. If it
 * cannot be read, the previous servers remain in use. Not thread-safe.
 */
public final class ResolvConf implements Supplier<List<InetSocketAddress>> {
  /** The standard location of the file on Linux. */
  public static final Path HOST_PATH = Path.of("/etc/resolv.conf");

  /**
   * Maximum number of servers to use. The C library also ignores any further entries (MAXNS in
   * resolv.h).
   */
  private static final int MAX_SERVERS = 3;

  private static final int PORT = 53;
  private static final Logger LOG = LoggerFactory.getLogger(ResolvConf.class);

  private final Path file;
  private @Nullable FileStamp version;
  private List<InetSocketAddress> servers = List.of();
  private List<String> searchDomains = List.of();

  /** File attributes that are used to detect changes without reading the file. */
  private record FileStamp(@Nullable Object key, long modified, long size) {}

  /** Creates a supplier that reads the file on first use. */
  public ResolvConf(Path file) {
    this.file = file;
  }

  /**
   * Replaces a file with one that lists the given addresses, unless it already has that content.
   * Only logs a failure.
   */
  public static synchronized void write(Path file, List<String> addresses) {
    String content =
        addresses.stream().map(it -> "nameserver " + it + "\n").collect(Collectors.joining());
    try {
      if (!content.equals(Files.exists(file) ? Files.readString(file) : "")) {
        Files.createDirectories(file.toAbsolutePath().resolveSibling(""));
        Path next = Files.writeString(file.resolveSibling(file.getFileName() + ".new"), content);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (IOException e) {
      LOG.warn("cannot write the DNS servers {} to {}: {}", addresses, file, e.toString());
    }
  }

  /** Returns the servers of a file that is optional, or none if it does not exist. */
  public List<InetSocketAddress> getIfExists() {
    return Files.exists(file) ? get() : List.of();
  }

  @Override
  public List<InetSocketAddress> get() {
    refresh();
    return servers;
  }

  /** Returns the file's search domains, in canonical form. */
  List<String> searchDomains() {
    refresh();
    return searchDomains;
  }

  private void refresh() {
    FileStamp current = version();
    if (!current.equals(version)) {
      version = current;
      read();
    }
  }

  private FileStamp version() {
    try {
      BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
      return new FileStamp(
          attributes.fileKey(), attributes.lastModifiedTime().toMillis(), attributes.size());
    } catch (IOException e) {
      return new FileStamp(null, 0, -1);
    }
  }

  private void read() {
    // Comments can be in any encoding. ISO 8859-1 maps every byte to a character, so decoding never
    // fails.
    try {
      List<String> lines = Files.readAllLines(file, StandardCharsets.ISO_8859_1);
      servers = servers(lines.stream());
      searchDomains =
          lines.stream()
              .filter(line -> line.startsWith("search") || line.startsWith("domain"))
              .flatMap(line -> Stream.of(line.split("\\s+")).skip(1))
              .map(Question::canonicalize)
              .toList();
    } catch (IOException e) {
      LOG.warn(
          "cannot read the host's DNS servers from {}; continuing to use {}", file, servers, e);
    }
  }

  static List<InetSocketAddress> servers(Stream<String> lines) {
    return lines
        .map(line -> line.split("\\s+"))
        .filter(fields -> fields.length > 1 && fields[0].equals("nameserver"))
        .flatMap(fields -> address(fields[1]).stream())
        .limit(MAX_SERVERS)
        .map(address -> new InetSocketAddress(address, PORT))
        .toList();
  }

  private static Optional<InetAddress> address(String text) {
    try {
      return Optional.of(InetAddress.ofLiteral(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
