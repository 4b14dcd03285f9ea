import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.time.Instant;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipArchiveOutputStream;

/**
 * Writes a reproducible ZIP archive. Unlike the jar tool, it keeps the executable bit.
 *
 * <p>Usage: {@code ZipWriter DIRECTORY ARCHIVE}
 */
public final class ZipWriter {
  public static void main(String[] arguments) throws IOException {
    Path root = Paths.get(arguments[0]);
    try (Stream<Path> tree = Files.walk(root);
        ZipArchiveOutputStream zip = new ZipArchiveOutputStream(Paths.get(arguments[1]))) {
      for (Path file : tree.filter(Files::isRegularFile).sorted().toArray(Path[]::new)) {
        ZipArchiveEntry entry = new ZipArchiveEntry(root.getParent().relativize(file).toString());
        entry.setUnixMode(file.endsWith("bin/skep") ? 0100755 : 0100644);
        entry.setTime(Instant.parse("2026-01-01T00:00:00Z").toEpochMilli());
        zip.putArchiveEntry(entry);
        Files.copy(file, zip);
        zip.closeArchiveEntry();
      }
    }
  }
}
