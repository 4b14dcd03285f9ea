package dev.skep.store.atomix.snapshot.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateFilesTest {
  @TempDir Path directory;
  private StateFiles files;

  @BeforeEach
  void open() throws IOException {
    files = new StateFiles(directory.resolve("own"));
  }

  @Test
  void listIgnoresFileThatDisappears() throws IOException {
    StateFile kept = files.writeFullSnapshot(3, text("state"));
    // Like a file that was just renamed, a dangling link is listed but cannot be opened.
    Files.createSymbolicLink(directory.resolve("own/writing.part"), directory.resolve("renamed"));
    assertThat(files.list()).containsExactly(kept);
  }

  private static StateSnapshot text(String text) {
    return out -> out.write(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String read(StateFiles from, StateFile file) throws IOException {
    try (InputStream in = from.open(file)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private Path path(StateFile file) {
    return directory.resolve("own").resolve(file.name());
  }

  @Test
  void listsFilesInOrderAndDeletesThoseBeforeBaseIndex() throws Exception {
    assertThat(files.list()).isEmpty();
    StateFile old = files.writeFullSnapshot(5, text("five"));
    StateFile oldDelta = files.writeDelta(5, 9, text("to nine"));
    StateFile snapshot = files.writeFullSnapshot(12, text("twelve"));
    StateFile delta = files.writeDelta(12, 15, text("to fifteen"));
    assertThat(files.list()).containsExactly(old, oldDelta, snapshot, delta);
    assertThat(read(files, old)).isEqualTo("five");
    assertThat(read(files, delta)).isEqualTo("to fifteen");
    files.deleteOlderThan(12);
    assertThat(files.list()).containsExactly(snapshot, delta);
  }

  @Test
  void chainConsistsOfFullSnapshotAndContiguousDeltas() throws Exception {
    StateFile snapshot = files.writeFullSnapshot(12, text("twelve"));
    StateFile delta = files.writeDelta(12, 15, text("to fifteen"));
    SnapshotChain chain = SnapshotChain.EMPTY.with(snapshot).with(delta);
    assertThat(chain.baseIndex()).isEqualTo(12);
    assertThat(chain.lastIndex()).isEqualTo(15);
    assertThat(chain.fullSnapshotBytes()).isEqualTo(snapshot.bytes());
    assertThat(chain.deltaBytes()).isEqualTo(delta.bytes());
    assertThatThrownBy(() -> chain.with(new StateFile(14, 20, 1)))
        .hasMessageContaining("does not continue the snapshot chain, which ends at index 15");
    assertThat(chain.with(new StateFile(StateFile.FULL_SNAPSHOT, 20, 1)).files()).hasSize(1);
    assertThat(SnapshotChain.EMPTY.with(new StateFile(0, 3, 9)).baseIndex()).isZero();
    assertThat(SnapshotChain.EMPTY.with(new StateFile(0, 3, 9)).deltaBytes()).isEqualTo(9);
  }

  @Test
  void rejectsCorruptTruncatedOrMissingFile() throws Exception {
    StateFile file = files.writeFullSnapshot(5, text("x".repeat(100_000)));
    byte[] intact = Files.readAllBytes(path(file));
    byte[] damaged = intact.clone();
    damaged[50_000] ^= 1;
    Files.write(path(file), damaged);
    assertThatThrownBy(() -> files.open(file)).hasMessageContaining("checksum");
    Files.write(path(file), Arrays.copyOf(intact, 60_000));
    assertThatThrownBy(() -> files.open(file))
        .hasMessageContaining("is truncated or has an unsupported format");
    Files.delete(path(file));
    assertThatThrownBy(() -> files.open(file)).isInstanceOf(IOException.class);
  }

  @Test
  void failedWriteLeavesNoFile() throws Exception {
    StateSnapshot failing =
        out -> {
          out.write(new byte[10]);
          throw new IOException("write failed");
        };
    assertThatThrownBy(() -> files.writeFullSnapshot(5, failing)).hasMessage("write failed");
    assertThat(files.list()).isEmpty();
  }

  @Test
  void receivesFileInChunksAndVerifiesIt() throws Exception {
    String body = "0123456789".repeat(1000);
    StateFile offered = files.writeFullSnapshot(7, text(body));
    StateFiles other = new StateFiles(directory.resolve("other"));
    assertThat(other.receive(offered, offset -> files.readChunk(offered, offset, 999)))
        .isEqualTo(offered);
    assertThat(read(other, offered)).isEqualTo(body);

    StateFiles third = new StateFiles(directory.resolve("third"));
    assertThatThrownBy(() ->
            third.receive(
                offered,
                offset -> {
                  byte[] bytes = files.readChunk(offered, offset, 999);
                  bytes[bytes.length - 1] ^= 1;
                  return bytes;
                }))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() ->
            third.receive(
                offered,
                offset -> offset > 2000 ? new byte[0] : files.readChunk(offered, offset, 999)))
        .hasMessageContaining("is truncated: received");
    assertThat(third.list()).isEmpty();
  }
}
