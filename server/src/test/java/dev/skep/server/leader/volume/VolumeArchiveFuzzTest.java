package dev.skep.server.leader.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/** Fuzzes the tar archives that the leader reads from workers to verify a volume move. */
class VolumeArchiveFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() throws IOException {
    return List.of(
        archive(TarArchiveOutputStream.LONGFILE_POSIX),
        archive(TarArchiveOutputStream.LONGFILE_GNU));
  }

  private static byte[] archive(int longNameFormat) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (TarArchiveOutputStream tar = new TarArchiveOutputStream(bytes)) {
      tar.setLongFileMode(longNameFormat);
      TarArchiveEntry file = new TarArchiveEntry("volume/" + "n".repeat(100));
      file.setSize(1);
      tar.putArchiveEntry(file);
      tar.write('x');
      tar.closeArchiveEntry();
    }
    return bytes.toByteArray();
  }

  @Override
  public boolean check(byte[] input) {
    try {
      assertThat(
              ArchiveComparison.findDifference(
                  new ByteArrayInputStream(input), new ByteArrayInputStream(input)))
          .isEmpty();
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
