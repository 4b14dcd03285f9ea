package dev.skep.agent.docker.host;

import dev.skep.agent.runtime.NodeStorage.Size;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures the deleted files that containers hold open, including those opened with O_TMPFILE. They
 * are in no directory, but use space until they are closed. An instance is for one measurement.
 */
public final class DeletedFiles {
  /** Enough for several hundred thousand processes or file descriptors. */
  public static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Both cgroup drivers name a container's cgroup after its ID, on cgroup v1 and v2. */
  private static final Pattern CONTAINER_ID = Pattern.compile("[0-9a-f]{64}");

  /** The number of paths in one command, which stays well below ARG_MAX. */
  private static final int BATCH_SIZE = 2_000;

  /** Prints "root DEVICE 0" for a root directory, and "DEVICE:INODE BLOCKS PATH" for a file. */
  private static final List<String> EXPRESSION =
      List.of(
          "-maxdepth",
          "0",
          "-name",
          "root",
          "-printf",
          "root %D 0\\n",
          "-o",
          "-type",
          "f",
          "-links",
          "0",
          "-printf",
          "%D:%i %b %p\\n");

  /**
   * A deleted file.
   *
   * @param inode the device and the inode number, separated by a colon
   * @param writable whether the descriptor is open for writing
   */
  private record OpenFile(String inode, long blocks, boolean writable) {
    String device() {
      return inode.substring(0, inode.indexOf(':'));
    }
  }

  /** The directories of processes in proc(5), by container ID. */
  private final Map<String, Set<Path>> processes = new HashMap<>();

  private final boolean hasAllProcesses;
  private final Optional<String> layerDevice;
  private final Duration timeout;

  /**
   * Finds the processes of all containers. Blocks.
   *
   * @param layerDevice the decimal device number of the disk that holds the writable layers
   * @param timeout the time limit for this search, and for each call of {@link #of}
   */
  public DeletedFiles(Path procRoot, Optional<String> layerDevice, Duration timeout) {
    this.layerDevice = layerDevice;
    this.timeout = timeout;
    this.hasAllProcesses = visit(procRoot, System.nanoTime() + timeout.toNanos(), this::addProcess);
  }

  private void addProcess(Path process) {
    try {
      Matcher id =
          CONTAINER_ID.matcher(
              Files.readString(process.resolve("cgroup"), StandardCharsets.ISO_8859_1));
      while (id.find()) {
        processes.computeIfAbsent(id.group(), _ -> new HashSet<>()).add(process);
      }
    } catch (IOException _) {
      // The process has exited.
    }
  }

  /**
   * Returns the size of a container's deleted files in its root file system, and in its mounts from
   * the disk of the writable layers. A file in a mount counts only if it is open for writing,
   * because a reader is not responsible for what others write and delete. Files in memory and on
   * other disks do not count. Blocks.
   */
  public Size of(String container) {
    long deadline = System.nanoTime() + timeout.toNanos();
    boolean complete = hasAllProcesses;
    List<String> paths = new ArrayList<>();
    for (Path process : processes.getOrDefault(container, Set.of())) {
      List<String> deleted = new ArrayList<>();
      // Half of the time remains for measuring the files that were found.
      complete &=
          visit(
              process.resolve("fd"),
              deadline - timeout.toNanos() / 2,
              descriptor -> {
                if (isDeleted(descriptor)) {
                  deleted.add(descriptor.toString());
                }
              });
      if (!deleted.isEmpty()) {
        // An overlay has its own device number.
        paths.add(process.resolve("root").toString());
        paths.addAll(deleted);
      }
    }
    Set<String> rootDevices = new HashSet<>();
    List<OpenFile> files = new ArrayList<>();
    for (int from = 0; from < paths.size(); from += BATCH_SIZE) {
      List<String> arguments = new ArrayList<>(List.of("-L"));
      arguments.addAll(paths.subList(from, Math.min(paths.size(), from + BATCH_SIZE)));
      arguments.addAll(EXPRESSION);
      Duration remaining = Duration.ofNanos(deadline - System.nanoTime());
      Consumer<String[]> collect =
          fields -> {
            if (fields[0].equals("root")) {
              rootDevices.add(fields[1]);
            } else {
              files.add(new OpenFile(fields[0], Long.parseLong(fields[1]), isWritable(fields[2])));
            }
          };
      if (!DirectorySize.find(arguments, remaining, collect)) {
        complete = false;
        break;
      }
    }
    Map<String, Long> blocks = new HashMap<>();
    for (OpenFile file : files) {
      if (rootDevices.contains(file.device())
          || (file.writable() && layerDevice.equals(Optional.of(file.device())))) {
        blocks.put(file.inode(), file.blocks());
      }
    }
    long total = blocks.values().stream().mapToLong(Long::longValue).sum();
    return new Size(total * DirectorySize.BLOCK_BYTES, blocks.size(), complete);
  }

  /** Reads only the link, because the file can be on a network file system that hangs. */
  private static boolean isDeleted(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString().endsWith(" (deleted)");
    } catch (IOException _) {
      // The file has been closed.
      return false;
    }
  }

  /** The permissions of a link in proc_pid_fd(5) show the access mode of its descriptor. */
  private static boolean isWritable(String descriptor) {
    try {
      return Files.getPosixFilePermissions(Path.of(descriptor), LinkOption.NOFOLLOW_LINKS)
          .contains(PosixFilePermission.OWNER_WRITE);
    } catch (IOException _) {
      // The file has been closed.
      return false;
    }
  }

  /** Visits the numbered entries of a directory. Returns false if the deadline passed. */
  private static boolean visit(Path directory, long deadlineNanos, Consumer<Path> visitor) {
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, "[0-9]*")) {
      for (Path entry : entries) {
        if (System.nanoTime() - deadlineNanos >= 0) {
          return false;
        }
        visitor.accept(entry);
      }
    } catch (IOException | DirectoryIteratorException _) {
      // The process has exited, or is not visible to skepd.
    }
    return true;
  }
}
