package dev.skep.agent.files;

import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Libc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/**
 * Ensures that a directory is on an in-memory file system, so that its files are never written to
 * disk.
 */
final class Tmpfs {
  // Mount flags from mount(2).
  private static final long MS_NOSUID = 2;
  private static final long MS_NODEV = 4;

  private static final Set<String> IN_MEMORY = Set.of("tmpfs", "ramfs");

  private Tmpfs() {}

  /**
   * Mounts a tmpfs on the directory unless it is already on an in-memory file system.
   *
   * @throws IOException if the mount fails; the message suggests a fix
   */
  static void ensure(Path directory) throws IOException {
    if (IN_MEMORY.contains(Files.getFileStore(directory).type())) {
      return;
    }
    try {
      // A config can be a script, and current versions of runc keep noexec on a bind mount.
      long flags = MS_NOSUID | MS_NODEV;
      Libc.mount("tmpfs", directory.toString(), "tmpfs", flags, "mode=0700");
    } catch (KernelException e) {
      throw new IOException(
          directory
              + " is not on a tmpfs, and mounting one failed (errno "
              + e.number()
              + "): run skepd as root, or use a runtime directory on a tmpfs",
          e);
    }
  }
}
