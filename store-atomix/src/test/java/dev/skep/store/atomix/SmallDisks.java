package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Small tmpfs file systems for managers, which tests can fill completely. */
final class SmallDisks implements AutoCloseable {
  /**
   * JVM options for managers on these file systems. The segments are small so that the free-space
   * reserve fits.
   */
  static final String[] JVM_OPTIONS = {"-Xmx256m", "-Dskep.test.segment=" + (2 << 20)};

  private static final Logger LOG = LoggerFactory.getLogger(SmallDisks.class);

  private final Map<Integer, Path> mountPoints = new HashMap<>();

  SmallDisks(Path directory, int count) throws IOException, InterruptedException {
    for (int i = 0; i < count; i++) {
      Path mountPoint = Files.createDirectories(directory.resolve("disk" + i));
      boolean mounted =
          run("mount", "-t", "tmpfs", "-o", "size=40m", "tmpfs", mountPoint.toString());
      if (!mounted) {
        close();
      }
      assertThat(mounted).as("a tmpfs is mounted, which requires root and mount(8)").isTrue();
      mountPoints.put(i, mountPoint);
    }
  }

  private static boolean run(String... command) {
    try {
      return new ProcessBuilder(command).start().onExit().join().exitValue() == 0;
    } catch (IOException e) {
      return false;
    }
  }

  Map<Integer, Path> mountPoints() {
    return mountPoints;
  }

  /** Fills the file system completely. */
  static void fill(Path disk) {
    byte[] block = new byte[4096];
    // Repeat until the disk is full, because a manager may have just freed some space.
    while (disk.toFile().getUsableSpace() >= block.length) {
      try (var out =
          Files.newOutputStream(
              disk.resolve("ballast"), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
        while (true) {
          out.write(block);
        }
      } catch (IOException e) {
        LOG.debug("{}: {}", disk, e.toString());
      }
    }
  }

  static void free(Path disk) {
    try {
      Files.delete(disk.resolve("ballast"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    for (Path mountPoint : mountPoints.values()) {
      run("umount", "-l", mountPoint.toString());
    }
  }
}
