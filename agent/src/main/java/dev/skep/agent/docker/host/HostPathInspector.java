package dev.skep.agent.docker.host;

import dev.skep.api.model.HostPathInventory.Content;
import dev.skep.api.model.HostPathInventory.Finding;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out what the source of a bind mount is. It only reads. */
public final class HostPathInspector {
  private static final Logger LOG = LoggerFactory.getLogger(HostPathInspector.class);

  /** Limits the comparison to trees such as configuration files, which are read repeatedly. */
  static final int MAX_COMPARED_FILES = 200;

  private static final int MAX_COMPARED_BYTES = 1024 * 1024;

  /** Length of a digest in bytes. It is stored in the cluster state, so it reveals little. */
  private static final int DIGEST_BYTES = 4;

  /** Time after which a path counts as unknown. A disk or a file server can hang forever. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Path mountInfo;

  /** The paths that are being inspected, so that one that hangs occupies only one thread. */
  private final Set<String> running = ConcurrentHashMap.newKeySet();

  /** Creates an inspector for the paths that this process sees. */
  public HostPathInspector() {
    this(Path.of("/proc/self/mountinfo"));
  }

  HostPathInspector(Path mountInfo) {
    this.mountInfo = mountInfo;
  }

  /**
   * Inspects an absolute path, and blocks for at most a few seconds.
   *
   * @param compare whether to compute the digest of the files
   */
  public Finding inspect(String path, boolean compare) {
    if (!running.add(path)) {
      return Finding.of(Content.UNKNOWN);
    }
    FutureTask<Finding> task = new FutureTask<>(() -> read(path, compare));
    Thread.ofPlatform().name("skep-host-path").daemon().start(task);
    try {
      return task.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("cannot inspect the host path {}", path, e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return Finding.of(Content.UNKNOWN);
  }

  private Finding read(String name, boolean compare) throws IOException {
    try {
      Optional<Content> mounted = MountTable.read(mountInfo).classify(Path.of(name).normalize());
      if (mounted.isPresent()) {
        return Finding.of(mounted.get());
      }
      // This follows symbolic links, and the trailing dot triggers an automount.
      Path path =
          (Files.isDirectory(Path.of(name, ".")) ? Path.of(name, ".") : Path.of(name)).toRealPath();
      Optional<Content> resolved = MountTable.read(mountInfo).classify(path);
      Content content = resolved.isPresent() ? resolved.get() : classify(path);
      return new Finding(content, compare && content == Content.FILES ? digest(path) : "");
    } catch (NoSuchFileException | InvalidPathException _) {
      return Finding.of(Content.MISSING);
    } finally {
      running.remove(name);
    }
  }

  private static Content classify(Path path) throws IOException {
    if (!Files.isDirectory(path)) {
      return isSpecial(path) ? Content.SPECIAL : Content.FILES;
    }
    try (Stream<Path> listing = Files.list(path)) {
      // The root of a new ext4 file system has this directory.
      List<Path> entries =
          listing.filter(it -> !it.endsWith("lost+found")).limit(MAX_COMPARED_FILES).toList();
      return entries.isEmpty()
          ? Content.EMPTY
          : entries.stream().allMatch(HostPathInspector::isSpecial)
              ? Content.SPECIAL
              : Content.FILES;
    }
  }

  /** A file that was deleted during the inspection counts as an ordinary one. */
  private static boolean isSpecial(Path path) {
    try {
      return attributes(path).isOther();
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Returns the digest of the names and contents, or an empty string if they cannot be compared.
   */
  private static String digest(Path root) {
    try (Stream<Path> tree = Files.walk(root)) {
      List<Path> paths = tree.limit(MAX_COMPARED_FILES + 1L).sorted().toList();
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      int remaining = MAX_COMPARED_BYTES;
      for (Path path : paths) {
        byte[] content = content(path, remaining + 1);
        remaining -= content.length;
        if (remaining < 0 || paths.size() > MAX_COMPARED_FILES) {
          return "";
        }
        String header = root.relativize(path) + "\0" + content.length + "\0";
        digest.update(header.getBytes(StandardCharsets.UTF_8));
        digest.update(content);
      }
      return HexFormat.of().formatHex(digest.digest(), 0, DIGEST_BYTES);
    } catch (IOException | UncheckedIOException | NoSuchAlgorithmException e) {
      LOG.debug("cannot compare the files in {}", root, e);
      return "";
    }
  }

  private static byte[] content(Path path, int limit) throws IOException {
    BasicFileAttributes attributes = attributes(path);
    if (attributes.isSymbolicLink()) {
      return Files.readSymbolicLink(path).toString().getBytes(StandardCharsets.UTF_8);
    } else if (!attributes.isRegularFile()) {
      return new byte[0];
    }
    try (InputStream in = Files.newInputStream(path, LinkOption.NOFOLLOW_LINKS)) {
      return in.readNBytes(limit);
    }
  }

  private static BasicFileAttributes attributes(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
  }
}
