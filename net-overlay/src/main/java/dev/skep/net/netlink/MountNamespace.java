package dev.skep.net.netlink;

import java.nio.file.Path;

/**
 * An open mount namespace (mount_namespaces(7)). It stays valid after its processes have exited,
 * even if their IDs are reused.
 */
public final class MountNamespace implements AutoCloseable {
  private final int fd;

  private MountNamespace(int fd) {
    this.fd = fd;
  }

  /**
   * Opens a namespace file such as {@code /proc/PID/ns/mnt}.
   *
   * @throws KernelException if the file does not exist
   */
  public static MountNamespace open(Path file) {
    return new MountNamespace(Libc.open(file.toString()));
  }

  /**
   * Replaces the mount at a path in this namespace with a bind mount. Requires Linux 5.2.
   *
   * @param source a path in the caller's namespace
   * @param target an existing path in this namespace, which does not have to be a mount point
   * @throws KernelException if the kernel rejects an operation
   */
  public void replaceBindMount(Path source, String target, boolean readOnly) {
    int mount = Libc.openDetachedMount(source.toString());
    try {
      boolean ignored =
          NetworkNamespace.callOnNewThread(() -> {
            Libc.enterMountNamespace(fd);
            // The kernel does not allow mounting on top of a file that has been deleted.
            Libc.unmountIfMounted(target);
            Libc.attachMount(mount, target, readOnly);
            return true;
          });
    } finally {
      Libc.close(mount);
    }
  }

  @Override
  public void close() {
    Libc.close(fd);
  }
}
