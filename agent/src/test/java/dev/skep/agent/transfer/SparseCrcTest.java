package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.OpenFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SparseCrcTest {
  private final AtomicLong readBytes = new AtomicLong();

  private long checksumOf(Path path) throws IOException {
    try (FileHandle file = FileHandle.of(path);
        OpenFile content = file.open(false);
        DataPages pages = new DataPages(readBytes::addAndGet)) {
      long size = Files.size(path);
      return SparseCrc.of(pages.of(content, 0, size), size);
    }
  }

  @Test
  void equalsTheCrcOfAllBytes(@TempDir Path directory) throws IOException {
    Random random = new Random(1);
    for (int index = 0; index < 50; index++) {
      Path path = directory.resolve("file" + index);
      try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
        for (int run = random.nextInt(5); run > 0; run--) {
          byte[] data = new byte[random.nextInt(1 << random.nextInt(20))];
          if (random.nextInt(4) > 0) {
            random.nextBytes(data);
          }
          file.seek(random.nextInt(1 << 20));
          file.write(data);
        }
        file.setLength(file.length() + random.nextInt(2) * random.nextLong(100_000));
      }
      CRC32 expected = new CRC32();
      expected.update(Files.readAllBytes(path));

      assertThat(checksumOf(path)).as("file %d", index).isEqualTo(expected.getValue());
    }
  }

  @Test
  void doesNotReadHoles(@TempDir Path directory) throws IOException {
    Path path = directory.resolve("map");
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(10L << 30);
      file.write(1);
      file.setLength(20L << 30);
    }

    checksumOf(path);

    assertThat(readBytes.get()).isBetween(1L, 4L << 20);
  }
}
