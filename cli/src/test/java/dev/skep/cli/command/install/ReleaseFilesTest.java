package dev.skep.cli.command.install;

import static dev.skep.cli.command.install.InstallFixtures.host;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReleaseFilesTest {
  private static final String EMPTY_SHA256 =
      "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
  private static final String DEB = "skep_0.2.0-rc.1_amd64.deb";
  private static final String TARBALL = "skep-0.2.0-rc.1-linux-amd64.tar.gz";

  @TempDir private Path directory;

  private ReleaseFiles release(String... names) throws IOException {
    for (String name : names) {
      Files.writeString(directory.resolve(name), "");
    }
    Files.write(
        directory.resolve("SHA256SUMS"),
        Stream.of(names).map(name -> EMPTY_SHA256 + "  " + name).toList());
    return ReleaseFiles.read(directory);
  }

  @Test
  void selectsPreferredFormatThatWasDownloaded() throws IOException {
    ReleaseFiles release = release(TARBALL, DEB, "skep-cli.zip");
    assertThat(release.version()).isEqualTo("0.2.0-rc.1");
    assertThat(release.archiveFor(host(1, "format=deb")).name()).isEqualTo(DEB);
    Files.delete(directory.resolve(DEB));
    assertThat(release.archiveFor(host(1, "format=deb")).name()).isEqualTo(TARBALL);
  }

  @Test
  void rejectsWrongArchitectureAndChecksum() throws IOException {
    ReleaseFiles release = release(TARBALL);
    Files.writeString(directory.resolve(TARBALL), "damaged");
    assertThatThrownBy(() -> release.archiveFor(host(1, "architecture=arm64")))
        .hasMessageContaining("for the architecture arm64");
    assertThatThrownBy(() -> release.archiveFor(host(1)))
        .hasMessageContaining("does not match its checksum");
  }

  @Test
  void rejectsMissingOrMixedRelease() {
    assertThatThrownBy(() -> ReleaseFiles.read(directory)).hasMessageContaining("--release");
    assertThatThrownBy(() -> release(DEB, "skep-0.1.0-linux-amd64.tar.gz"))
        .hasMessageContaining("exactly one");
  }
}
