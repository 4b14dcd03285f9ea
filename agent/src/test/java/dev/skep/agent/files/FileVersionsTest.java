package dev.skep.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.skep.agent.runtime.IdMapping;
import dev.skep.api.Bytes;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.FileArchive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileVersionsTest {
  @TempDir private Path root;
  private Path data;
  private FileVersions versions;

  @BeforeEach
  void createVolume() throws IOException {
    data = Files.createDirectory(root.resolve("_data"));
    versions = new FileVersions(data);
  }

  private Path deploy(String content, int mode) throws IOException {
    int uid = (int) Files.getAttribute(root, "unix:uid");
    int gid = (int) Files.getAttribute(root, "unix:gid");
    return versions.deploy(
        new FileArchive.Entry("", mode, uid, gid, Bytes.utf8(content)), IdMapping.IDENTITY);
  }

  private List<String> contents() throws IOException {
    List<String> contents = new ArrayList<>();
    try (Stream<Path> files = Files.list(data)) {
      for (Path file : files.toList()) {
        contents.add(Files.readString(file));
      }
    }
    return contents;
  }

  private static int modeOf(Path file) throws IOException {
    return (int) Files.getAttribute(file, "unix:mode") & 0777;
  }

  @Test
  void writesSurviveARestartAndAMove() throws IOException {
    Path mounted = Files.writeString(deploy("one", 0644), "written");
    Files.setAttribute(mounted, "unix:mode", 0600);

    assertThat(deploy("one", 0644)).hasContent("written");
    // A move copies only the data directory.
    AtomicFile.deleteTree(mounted.resolveSibling(""));
    assertThat(deploy("one", 0644)).hasContent("written");
    assertThat(modeOf(mounted)).isEqualTo(0600);
  }

  @Test
  void changedFileIsDeployedAndARollbackReturnsToTheWrites() throws IOException {
    Files.writeString(deploy("one", 0644), "written");

    assertThat(deploy("two", 0644)).hasContent("two");
    assertThat(contents()).containsExactlyInAnyOrder("written", "two");
    assertThat(deploy("one", 0644)).hasContent("written");
  }

  @Test
  void changedModeKeepsTheWrites() throws IOException {
    Files.writeString(deploy("one", 0644), "written");

    Path mounted = deploy("one", 0700);

    assertThat(mounted).hasContent("written");
    assertThat(modeOf(mounted)).isEqualTo(0700);
  }

  @Test
  void deletesOnlyVersionsThatAreUnchangedAndNotMounted() throws IOException {
    Files.writeString(deploy("one", 0644), "written");
    deploy("two", 0644);
    Path mounted = deploy("three", 0644);

    versions.deleteUnchanged(Set.of(mounted.toString()));

    assertThat(contents()).containsExactlyInAnyOrder("written", "three");
    assertThat(versions.deployed()).hasSize(2);
  }

  @Test
  void neverFollowsALinkInTheVolume() throws IOException {
    Path outside = Files.writeString(root.resolve("outside"), "host");
    int mode = modeOf(outside);
    Path mounted = deploy("one", 0644);
    Path version = data.resolve(mounted.getFileName());
    Files.delete(version);
    Files.createSymbolicLink(version, outside);

    assertThatIOException().isThrownBy(() -> deploy("one", 0777)).withMessageContaining("regular");
    assertThat(mounted).hasContent("one");
    assertThat(modeOf(outside)).isEqualTo(mode);
  }
}
