package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Recognizes containers that write with O_DIRECT, as InnoDB does. Such a write sets the ctime when
 * it is submitted. Neither a flush nor a read waits for it, so it can land after its file was read.
 */
final class DirectWriters {
  private static final int O_ACCMODE = 3;
  private static final int O_DIRECT =
      System.getProperty("os.arch").equals("aarch64") ? 0x10000 : 0x4000;

  /** The second line of a file in /proc/PID/fdinfo (proc_pid_fdinfo(5)). */
  private static final Pattern FLAGS = Pattern.compile("\nflags:\t([0-7]{1,12})\n");

  private static final int FDINFO_BYTES = 128;

  /** Limits the time of a search. Containers with more descriptors count as direct writers. */
  private static final int MAX_DESCRIPTORS = 50_000;

  private int descriptors;

  private DirectWriters() {}

  /** Returns whether a process of one of the containers has opened a file for direct writes. */
  static boolean existAmong(List<VolumeWriter> writers) throws IOException {
    if (writers.isEmpty()) {
      return false;
    }
    DirectWriters search = new DirectWriters();
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
      for (Path process : processes) {
        if (search.matches(process, writers)) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean matches(Path process, List<VolumeWriter> writers) {
    try {
      String groups = Files.readString(process.resolve("cgroup"), ISO_8859_1);
      if (writers.stream().anyMatch(writer -> groups.contains(writer.id()))) {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(process.resolve("fdinfo"))) {
          for (Path file : files) {
            if (++descriptors > MAX_DESCRIPTORS || isDirect(file)) {
              return true;
            }
          }
        }
      }
    } catch (IOException | DirectoryIteratorException _) {
      // The process has exited.
    }
    return false;
  }

  private static boolean isDirect(Path fdinfo) {
    try (InputStream input = Files.newInputStream(fdinfo)) {
      Matcher line = FLAGS.matcher(new String(input.readNBytes(FDINFO_BYTES), ISO_8859_1));
      long flags = line.find() ? Long.parseLong(line.group(1), 8) : 0;
      return (flags & O_DIRECT) != 0 && (flags & O_ACCMODE) != 0;
    } catch (IOException _) {
      // The file has been closed.
      return false;
    }
  }
}
