package dev.skep.api.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Bytes;
import dev.skep.api.value.FileArchive.Entry;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileArchiveTest {
  /** Encodes a root directory and files of zeros, without checking them. */
  private static Bytes forge(int length, String... paths) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(new DeflaterOutputStream(bytes))) {
      out.writeInt(paths.length + 1);
      out.writeUTF("");
      out.write(new byte[12]);
      out.writeInt(-1);
      for (String path : paths) {
        out.writeUTF(path);
        out.write(new byte[12]);
        out.writeInt(length);
        out.write(new byte[Math.clamp(length, 0, FileArchive.MAX_BYTES)]);
      }
    }
    return Bytes.of(bytes.toByteArray());
  }

  @Test
  void encodingKeepsEntriesAndIgnoresTheirOrder() throws IOException {
    Entry root = new Entry("", 0755, 0, 0, null);
    Entry empty = new Entry("empty", 0700, 70, 71, null);
    Entry file = new Entry("ü.txt", 0644, 0, 0, Bytes.EMPTY);
    FileArchive first = new FileArchive();
    FileArchive second = new FileArchive();
    for (int i = 0; i < 3; i++) {
      first.add(List.of(root, empty, file).get(i));
      second.add(List.of(root, file, empty).get(i));
    }

    assertThat(first.encode()).isEqualTo(second.encode());
    assertThat(FileArchive.decode(first.encode()).entries()).containsExactly(root, empty, file);
  }

  @ParameterizedTest
  @CsvSource({"644,644,0", "775,775,0", "4755,755,0", "600,600,7", "640,640,7", "744,744,7"})
  void ownerIsKeptOnlyIfItAffectsAccess(String mode, String kept, int owner) {
    Entry entry = new Entry("", Integer.parseInt(mode, 8), 7, 7, null).forReadOnlyMount();

    assertThat(List.of(entry.mode(), entry.uid(), entry.gid()))
        .containsExactly(Integer.parseInt(kept, 8), owner, owner);
  }

  @ParameterizedTest
  @CsvSource({
    "../x, leaves the mount",
    "/etc/x, leaves the mount",
    "a/../../x, leaves the mount",
    "., leaves the mount",
    "a/x, not a directory",
    "b/x, not a directory",
    "a, duplicate",
    "'', duplicate"
  })
  void rejectsInvalidPaths(String path, String error) {
    assertThatIOException()
        .isThrownBy(() -> FileArchive.decode(forge(1, "a", path)))
        .withMessageContaining(error);
  }

  @Test
  void rejectsArchivesThatExpandBeyondTheLimit() {
    assertThatIOException()
        .isThrownBy(() -> FileArchive.decode(forge(Integer.MAX_VALUE, "a")))
        .withMessageContaining("larger than 4 MiB");
    assertThatIOException()
        .isThrownBy(() -> FileArchive.decode(forge(3 << 20, "a", "b")))
        .withMessageContaining("larger than 4 MiB");
  }

  @Test
  void rejectsEveryTruncation() throws IOException {
    byte[] whole = forge(3, "a", "b").toArray();
    for (int length = 0; length < whole.length; length++) {
      Bytes part = Bytes.of(Arrays.copyOf(whole, length));
      assertThatIOException()
          .isThrownBy(() -> FileArchive.decode(part))
          .withMessage("the archive is malformed");
    }
  }

  @Test
  void encodingMustBeSmallerThan500Kib() throws IOException {
    // Each further byte of random content adds one byte to the encoding.
    int length = 511_000 + 511_999 - encodeRandom(511_000).length();

    assertThat(encodeRandom(length).length()).isEqualTo(511_999);
    assertThatThrownBy(() -> encodeRandom(length + 1)).hasMessageContaining("less than 500 KiB");
  }

  private static Bytes encodeRandom(int length) throws IOException {
    byte[] content = new byte[length];
    new Random(1).nextBytes(content);
    FileArchive archive = new FileArchive();
    archive.add(new Entry("", 0644, 0, 0, Bytes.of(content)));
    return archive.encode();
  }
}
