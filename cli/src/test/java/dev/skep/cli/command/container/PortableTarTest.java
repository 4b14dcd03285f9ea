package dev.skep.cli.command.container;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import dev.skep.api.util.AtomicFile;
import dev.skep.cli.platform.ClientPlatform;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PortableTarTest {
  @Test
  void packsWindowsTreeWithUnixNamesAndModes() throws IOException {
    List<String> entries = new ArrayList<>();
    try (FileSystem files = Jimfs.newFileSystem(Configuration.windows())) {
      Files.writeString(Files.createDirectories(files.getPath("C:\\site\\css")).resolve("é"), "x");
      PortableTar.pack(
          files.getPath("C:\\site"),
          "www",
          archive -> {
            var tar = new TarArchiveInputStream(archive);
            for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
              entries.add(
                  "%s %o %d".formatted(entry.getName(), entry.getMode(), entry.getLongUserId()));
            }
          });
    }
    assertThat(entries).containsExactly("www/ 755 0", "www/css/ 755 0", "www/css/é 755 0");
  }

  @Test
  void renamesTreeAndKeepsLinksAndModes(@TempDir Path source, @TempDir Path target)
      throws IOException {
    var mode = PosixFilePermissions.fromString("rwx------");
    Files.setPosixFilePermissions(Files.writeString(source.resolve("run"), "x"), mode);
    Files.createSymbolicLink(source.resolve("link"), Path.of("run"));

    for (String name : List.of("site", ".")) {
      try (StagedCopy copy = new StagedCopy(target.resolve("copy"))) {
        PortableTar.pack(
            source, name, archive -> TarProcess.unpack(archive, copy.directory(), name));
        copy.commit(name);
      }

      assertThat(target.toFile().list()).containsExactly("copy");
      assertThat(target.resolve("copy/link")).isSymbolicLink().hasContent("x");
      assertThat(Files.getPosixFilePermissions(target.resolve("copy/run"))).isEqualTo(mode);
      AtomicFile.deleteTree(target.resolve("copy"));
    }
  }

  @Test
  void driveLetterIsLocalOnlyOnWindows() {
    assertThat(CopyLocation.parse("C:\\a\\b", ClientPlatform.WINDOWS))
        .isEqualTo(new CopyLocation("", "C:/a/b"));
    assertThat(CopyLocation.parse("web:/a\\b", ClientPlatform.WINDOWS))
        .isEqualTo(new CopyLocation("web", "/a\\b"));
    assertThat(CopyLocation.parse("c:/a", ClientPlatform.LINUX).isInContainer()).isTrue();
  }
}
