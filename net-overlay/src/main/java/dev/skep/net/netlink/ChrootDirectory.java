package dev.skep.net.netlink;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/**
 * A root directory for chroot(1) that contains one directory of the host and a few read-only files.
 *
 * <p>Its mounts are in a mount namespace that only a file descriptor of this process keeps alive.
 * The host therefore never sees them, and they need no cleanup after a crash.
 */
public final class ChrootDirectory implements AutoCloseable {
  private static final int MS_RDONLY = 1;
  private static final int MS_NOSUID = 2;
  private static final int MS_NODEV = 4;
  private static final int MS_NOEXEC = 8;
  private static final int MS_REMOUNT = 0x20;
  private static final int MS_BIND = 0x1000;
  private static final int MS_REC = 0x4000;
  private static final int MS_SLAVE = 0x80000;

  /** Limits the memory for the files that the owner writes to the root. */
  private static final String ROOT_OPTIONS = "mode=0700,size=64m";

  private final int namespace;
  private final int root;

  private ChrootDirectory(int namespace, int root) {
    this.namespace = namespace;
    this.root = root;
  }

  /**
   * The directory of the host that the root contains. Its devices cannot be opened, and its
   * programs cannot be run.
   *
   * @param name its name in the root
   * @param writable if true, only this directory is writable; otherwise, only the root itself is
   */
  public record Content(Path directory, String name, boolean writable) {}

  /**
   * Creates a root directory. Requires CAP_SYS_ADMIN.
   *
   * @param mountPoint an existing directory, which stays unchanged on the host
   * @param files absolute paths of the host's files that appear at the same path in the root
   * @throws IOException if a mount fails
   */
  public static ChrootDirectory create(Path mountPoint, Collection<Path> files, Content content)
      throws IOException, InterruptedException {
    FutureTask<ChrootDirectory> task = new FutureTask<>(() -> mount(mountPoint, files, content));
    // The thread stays in the namespace, so it must not start or wake up other threads.
    Thread.ofPlatform().daemon().name("skep-chroot").start(task).join();
    if (task.state() == Future.State.FAILED) {
      throw new IOException(task.exceptionNow().getMessage(), task.exceptionNow());
    }
    return task.resultNow();
  }

  private static ChrootDirectory mount(Path root, Collection<Path> files, Content content)
      throws IOException {
    Libc.unshareMountNamespace();
    Libc.mount("none", "/", "none", MS_REC | MS_SLAVE, "");
    Libc.mount("tmpfs", root.toString(), "tmpfs", MS_NOSUID | MS_NODEV, ROOT_OPTIONS);
    for (Path file : files) {
      Path target = Path.of(root + file.toString());
      Files.createDirectories(target.getParent());
      Files.createFile(target);
    }
    Path directory = Files.createDirectory(root.resolve(content.name()));
    if (content.writable()) {
      // The first mount cannot become read-only while a starting process has one of its files open.
      bind(root, root, MS_RDONLY | MS_NODEV);
    }
    for (Path file : files) {
      bind(file, Path.of(root + file.toString()), MS_RDONLY);
    }
    bind(
        content.directory(),
        directory,
        MS_NOEXEC | MS_NODEV | (content.writable() ? 0 : MS_RDONLY));
    int namespace = Libc.open("/proc/thread-self/ns/mnt");
    try {
      return new ChrootDirectory(namespace, Libc.open(root.toString()));
    } catch (KernelException e) {
      Libc.close(namespace);
      throw e;
    }
  }

  private static void bind(Path source, Path target, int flags) {
    Libc.bindMount(source.toString(), target.toString());
    Libc.mount("none", target.toString(), "none", MS_REMOUNT | MS_BIND | MS_NOSUID | flags, "");
  }

  /** Returns the path at which this process and its children reach the root until it is closed. */
  public Path path() {
    return Path.of("/proc/" + ProcessHandle.current().pid() + "/fd/" + root);
  }

  /** Removes the mounts. Must be called only once. */
  @Override
  public void close() {
    Libc.close(root);
    Libc.close(namespace);
  }
}
