package dev.skep.server.leader.volume;

import static dev.skep.server.leader.volume.FakeVolumeStore.archive;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.junit.jupiter.api.Test;

class ArchiveComparisonTest {
  /** Longer than one chunk of the comparison. */
  private static final String CONTENT = "x".repeat(100_000);

  private static final byte[] ORIGINAL = archive(CONTENT, _ -> {});

  private static Optional<String> compare(byte[] original, byte[] copy) throws IOException {
    return ArchiveComparison.findDifference(
        new ByteArrayInputStream(original), new ByteArrayInputStream(copy));
  }

  @Test
  void ignoresHeaderFieldsThatDependOnTheHost() throws IOException {
    assertThat(compare(ORIGINAL, archive(CONTENT, file -> file.setUserName("other")))).isEmpty();
    assertThat(compare(ORIGINAL, archive(CONTENT, file -> file.setMode(0644)))).isEmpty();
  }

  @Test
  void acceptsTimesThatTheEngineCannotSet() throws IOException {
    FileTime future = FileTime.from(Instant.parse("2300-01-01T00:00:00Z"));

    assertThat(compare(archive(CONTENT, file -> file.setModTime(future)), ORIGINAL)).isEmpty();
  }

  @Test
  void detectsChangedAttributes() throws IOException {
    List<Consumer<TarArchiveEntry>> changes =
        List.of(
            file -> file.setMode(04644),
            file -> file.setUserId(1),
            file -> file.setGroupId(1),
            file -> file.setModTime(1_000),
            file -> file.setLinkName("other"));
    for (Consumer<TarArchiveEntry> change : changes) {
      assertThat(compare(ORIGINAL, archive(CONTENT, change)))
          .contains("the attributes of /file differ");
    }
  }

  @Test
  void detectsAChangeInTheLastByte() throws IOException {
    assertThat(compare(ORIGINAL, archive(CONTENT.substring(1) + "y", _ -> {})))
        .contains("the content of /file differs");
  }

  @Test
  void detectsMissingAndAdditionalFiles() throws IOException {
    byte[] onlyRoot = Arrays.copyOf(ORIGINAL, 512);

    assertThat(compare(ORIGINAL, onlyRoot)).contains("the list of files differs at /file");
    assertThat(compare(onlyRoot, ORIGINAL)).contains("the list of files differs at /file");
  }

  @Test
  void rejectsOversizedHeaders() {
    byte[] archive = archive("", file -> file.addPaxHeader("comment", CONTENT));
    assertThatIOException()
        .isThrownBy(() -> compare(archive, archive))
        .withMessageContaining("header");
  }

  @Test
  void rejectsSparseFiles() {
    byte[] archive = archive("", _ -> {});
    int typeOfSecondEntry = 512 + 156;
    archive[typeOfSecondEntry] = 'S';
    assertThatIOException()
        .isThrownBy(() -> compare(archive, archive))
        .withMessageContaining("sparse");
  }

  @Test
  void rejectsTruncatedAndEmptyArchives() {
    byte[] truncated = Arrays.copyOf(ORIGINAL, 5_000);

    assertThatIOException().isThrownBy(() -> compare(truncated, truncated));
    assertThatIOException().isThrownBy(() -> compare(new byte[0], new byte[0]));
  }
}
