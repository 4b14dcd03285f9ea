package dev.skep.net.netlink;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A directory of persistent network namespaces. As with ip-netns(8), each namespace is bind-mounted
 * on a file, so it exists without a process and can be found again after a daemon restart.
 *
 * @param path the directory, which is created on demand. It should be on a tmpfs, because
 *     namespaces do not survive a reboot.
 */
public record NamespaceDirectory(Path path) {
  private static final String DEVICE_ATTRIBUTE = "unix:dev";
  private static final int EEXIST = 17;

  /**
   * Returns the names of all namespaces, including stale files left behind by a crashed process.
   */
  public List<String> names() {
    if (!Files.isDirectory(path)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(path)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot list the network namespaces in " + path, e);
    }
  }

  /**
   * Returns the namespace with the given name, or empty if no namespace is mounted under that name.
   */
  public Optional<NetworkNamespace> find(String name) {
    Path file = path.resolve(name);
    return isNamespace(file) ? Optional.of(new NetworkNamespace(file)) : Optional.empty();
  }

  /**
   * Returns whether a namespace is bind-mounted on the file. This is detected by comparing the
   * device numbers of the file and its directory.
   */
  private boolean isNamespace(Path file) {
    try {
      return Files.exists(file)
          && !Files.getAttribute(file, DEVICE_ATTRIBUTE)
              .equals(Files.getAttribute(path, DEVICE_ATTRIBUTE));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot inspect network namespace " + file, e);
    }
  }

  /**
   * Creates an empty namespace with the loopback device down and default kernel settings. Nothing
   * is left behind on failure.
   *
   * @throws KernelException if the operation is not permitted or the namespace already exists
   */
  public NetworkNamespace create(String name) {
    Path file = path.resolve(name);
    try {
      Files.createDirectories(path);
      if (!Files.exists(file)) {
        Files.createFile(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot create the mount point for network namespace " + file, e);
    }
    if (isNamespace(file)) {
      throw new KernelException("create network namespace " + file, EEXIST, "");
    }
    try {
      return NetworkNamespace.callOnNewThread(() -> {
        Libc.unshareNetworkNamespace();
        Libc.bindMount("/proc/thread-self/ns/net", file.toString());
        return new NetworkNamespace(file);
      });
    } catch (KernelException e) {
      remove(name);
      throw e;
    }
  }

  /**
   * Removes a namespace if it exists. The kernel destroys the namespace and its devices once no
   * process or socket uses it.
   */
  public void remove(String name) {
    Path file = path.resolve(name);
    try {
      if (isNamespace(file)) {
        Libc.unmount(file.toString());
      }
      Files.deleteIfExists(file);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot remove network namespace " + file, e);
    }
  }
}
