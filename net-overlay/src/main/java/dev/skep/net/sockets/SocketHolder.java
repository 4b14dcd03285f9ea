package dev.skep.net.sockets;

import dev.skep.net.netlink.DetachedShell;
import dev.skep.net.netlink.FileDescriptors;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Libc;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;

/**
 * A shell process that keeps copies of sockets open. It waits for the end of a pipe from the skepd
 * process that started it, and exits one minute later.
 *
 * <p>A holder is recognized by its standard output, which is a marker file that only skepd's user
 * can open. Unlike a PID file, this cannot refer to an unrelated process, and cannot miss a holder
 * that was started just before a crash. Not thread-safe.
 */
final class SocketHolder {
  private static final String NAME = "skep-socket-holder";
  private static final String SCRIPT = "cd /; read _; exec sleep 60";
  private static final int SIGKILL = 9;

  private final int pid;
  private final Path marker;
  private OptionalInt pipe;

  private SocketHolder(int pid, Path marker, OptionalInt pipe) {
    this.pid = pid;
    this.marker = marker;
    this.pipe = pipe;
  }

  /**
   * Starts a holder, and creates the marker file if necessary.
   *
   * @throws IOException if the marker file cannot be created
   * @throws KernelException if the process cannot be started
   */
  static SocketHolder start(Path marker, Collection<Integer> sockets) throws IOException {
    if (!Files.exists(marker)) {
      Files.createDirectories(marker.toAbsolutePath().resolveSibling(""));
      Files.createFile(
          marker,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }
    DetachedShell shell = DetachedShell.start(NAME, SCRIPT, marker, sockets);
    return new SocketHolder(shell.pid(), marker.toRealPath(), OptionalInt.of(shell.input()));
  }

  /**
   * Returns the running holders for a marker file.
   *
   * @throws IOException if the processes cannot be listed
   */
  static List<SocketHolder> find(Path marker) throws IOException {
    if (!Files.exists(marker)) {
      return List.of();
    }
    Path realPath = marker.toRealPath();
    List<SocketHolder> holders = new ArrayList<>();
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
      for (Path process : processes) {
        int pid = Integer.parseInt(process.getFileName().toString());
        holders.add(new SocketHolder(pid, realPath, OptionalInt.empty()));
      }
    }
    return holders.stream().filter(SocketHolder::isRunning).toList();
  }

  /** Returns whether the process exists and is a holder. */
  boolean isRunning() {
    Path output = Path.of("/proc/" + pid + "/fd/1");
    try {
      // The path is compared first, because accessing an arbitrary file can block.
      return Files.readSymbolicLink(output).equals(marker) && Files.isSameFile(output, marker);
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Copies the holder's sockets into this process and returns the new descriptors.
   *
   * @throws IOException if the holder has exited
   * @throws KernelException if the kernel does not permit the copy
   */
  List<Integer> copySockets() throws IOException {
    List<Integer> copies = new ArrayList<>();
    try {
      for (int fd : FileDescriptors.list(pid)) {
        if (fd >= DetachedShell.FIRST_INHERITED) {
          copies.add(FileDescriptors.copyFrom(pid, fd));
        }
      }
      return copies;
    } catch (KernelException e) {
      copies.forEach(FileDescriptors::close);
      throw e;
    }
  }

  /** Starts the minute after which the holder exits. */
  void detach() {
    pipe.ifPresent(FileDescriptors::close);
    pipe = OptionalInt.empty();
  }

  /** Kills the holder and waits until its copies of the sockets are closed. */
  void stop() {
    // The ID of a child process is not reused until the child has been reaped.
    if (pipe.isPresent() || isRunning()) {
      try {
        Libc.kill(pid, SIGKILL);
        GracePeriod.await(this::hasExited);
      } catch (KernelException e) {
        // The holder has just exited.
      }
    }
    detach();
    DetachedShell.reap(pid);
  }

  /** Returns whether the process is gone or a zombie, which {@link ProcessHandle} calls alive. */
  private boolean hasExited() {
    try {
      String stat =
          Files.readString(Path.of("/proc/" + pid + "/stat"), StandardCharsets.ISO_8859_1);
      return stat.startsWith(") Z", stat.lastIndexOf(')'));
    } catch (IOException e) {
      return true;
    }
  }
}
