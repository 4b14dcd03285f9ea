package dev.skep.store.atomix.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogValidatorTest {
  private static final int MAX_ENTRY_BYTES = 100;
  private static final int SEGMENT_BYTES = 1024;
  private static final long TERM = 3;

  @TempDir Path root;
  private Path directory;
  private Path damagedDirectory;

  @BeforeEach
  void createDirectories() throws IOException {
    directory = Files.createDirectories(root.resolve("raft"));
    damagedDirectory = root.resolve("damaged");
  }

  private void writeSegment(int id, long firstIndex, int entries) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(SEGMENT_BYTES);
    bytes.putInt(1).putLong(id).putLong(firstIndex).putInt(SEGMENT_BYTES).putInt(1000).putLong(0);
    bytes.position(SegmentFile.HEADER_BYTES);
    for (int i = 0; i < entries; i++) {
      byte[] entry = ("entry " + i % 10).getBytes(java.nio.charset.StandardCharsets.UTF_8);
      CRC32 crc = new CRC32();
      crc.update(entry);
      bytes.putInt(entry.length).putInt((int) crc.getValue()).put(entry);
    }
    Files.write(file(id), bytes.array());
  }

  private Path file(int id) {
    return directory.resolve("store-" + id + ".log");
  }

  private void damage(int id, int position) throws IOException {
    byte[] bytes = Files.readAllBytes(file(id));
    bytes[position] ^= 1;
    Files.write(file(id), bytes);
  }

  private LogPosition repair(long snapshot, long acknowledged) throws IOException {
    return validator(directory)
        .repair(snapshot, acknowledged == 0 ? LogPosition.NONE : end(acknowledged));
  }

  private LogValidator validator(Path logDirectory) {
    return new LogValidator(
        logDirectory, "store", damagedDirectory, MAX_ENTRY_BYTES, entry -> TERM);
  }

  private static LogPosition end(long index) {
    return new LogPosition(TERM, index);
  }

  private List<String> files() throws IOException {
    try (Stream<Path> found = Files.list(directory)) {
      return found.map(f -> f.getFileName().toString()).sorted().toList();
    }
  }

  @Test
  void leavesIntactLogUnchanged() throws Exception {
    writeSegment(1, 1, 5);
    writeSegment(2, 6, 3);
    Files.write(directory.resolve("store.meta"), new byte[3]);
    assertThat(repair(0, 8)).isEqualTo(end(8));
    assertThat(files()).containsExactly("store-1.log", "store-2.log", "store.meta");
    assertThat(damagedDirectory).doesNotExist();
  }

  @Test
  void acceptsEmptyOrMissingDirectory() throws Exception {
    assertThat(validator(directory).repair(0, LogPosition.NONE)).isEqualTo(LogPosition.NONE);
    assertThat(validator(directory.resolve("none")).repair(0, LogPosition.NONE))
        .isEqualTo(LogPosition.NONE);
    assertThat(files()).isEmpty();
  }

  @Test
  void deletesEmptyOrHeaderlessTrailingSegments() throws Exception {
    writeSegment(1, 1, 5);
    writeSegment(2, 6, 0);
    Files.write(file(3), new byte[SEGMENT_BYTES]);
    Files.write(file(4), new byte[0]);
    Files.write(file(5), new byte[SegmentFile.HEADER_BYTES - 1]);
    assertThat(repair(0, 5)).isEqualTo(end(5));
    assertThat(files()).containsExactly("store-1.log");
    assertThat(damagedDirectory).doesNotExist();
  }

  @Test
  void deletesTrailingSegmentWithTornFirstEntry() throws Exception {
    writeSegment(1, 1, 5);
    writeSegment(2, 6, 1);
    damage(2, SegmentFile.HEADER_BYTES + 9);
    assertThat(repair(0, 5)).isEqualTo(end(5));
    assertThat(files()).containsExactly("store-1.log");
  }

  @Test
  void quarantinesSoleSegmentWithoutHeaderOnlyIfEntriesWereAcknowledged() throws Exception {
    for (long acknowledged : List.of(0L, 3L)) {
      Files.write(file(1), new byte[SEGMENT_BYTES]);
      assertThat(repair(0, acknowledged)).isEqualTo(LogPosition.NONE);
      assertThat(files()).isEmpty();
      assertThat(Files.exists(damagedDirectory.resolve("store-1.log"))).isEqualTo(acknowledged > 0);
    }
  }

  @Test
  void keepsSoleSegmentWhenEmpty() throws Exception {
    writeSegment(1, 1, 0);
    assertThat(repair(0, 0)).isEqualTo(LogPosition.NONE);
    assertThat(files()).containsExactly("store-1.log");
  }

  @Test
  void zeroesSegmentFromTornEntryOnward() throws Exception {
    writeSegment(1, 1, 5);
    byte[] intact = Files.readAllBytes(file(1));
    damage(1, SegmentFile.HEADER_BYTES + 3 * 15 + 9);
    assertThat(repair(0, 3)).isEqualTo(end(3));
    // The fifth entry was intact, but it must not reappear when a new fourth entry is written.
    byte[] expected = new byte[SEGMENT_BYTES];
    System.arraycopy(intact, 0, expected, 0, SegmentFile.HEADER_BYTES + 3 * 15);
    assertThat(Files.readAllBytes(file(1))).isEqualTo(expected);
    assertThat(damagedDirectory).doesNotExist();
  }

  @Test
  void preservesDamagedSegmentsWithAcknowledgedEntries() throws Exception {
    writeSegment(1, 1, 5);
    writeSegment(2, 6, 3);
    damage(1, SegmentFile.HEADER_BYTES + 2 * 15 + 9);
    byte[] damaged = Files.readAllBytes(file(1));
    assertThat(repair(0, 8)).isEqualTo(end(2));
    assertThat(files()).containsExactly("store-1.log");
    assertThat(damagedDirectory.resolve("store-1.log")).hasBinaryContent(damaged);
    assertThat(damagedDirectory.resolve("store-2.log")).exists();
  }

  @Test
  void ignoresDamageCoveredBySnapshot() throws Exception {
    writeSegment(1, 1, 5);
    writeSegment(2, 6, 3);
    damage(1, SegmentFile.HEADER_BYTES + 2 * 15 + 9);
    assertThat(repair(5, 8)).isEqualTo(end(8));
    assertThat(files()).containsExactly("store-2.log");
  }

  @Test
  void logIsUnusableWhenEntriesAfterSnapshotAreMissing() throws Exception {
    writeSegment(2, 6, 3);
    assertThat(validator(directory).lastReadablePosition(4)).isEqualTo(LogPosition.NONE);
    assertThat(validator(directory).lastReadablePosition(5)).isEqualTo(end(8));
  }

  @Test
  void resetsLogToStartAfterSnapshot() throws Exception {
    writeSegment(1, 1, 5);
    validator(directory).resetAfter(7, SEGMENT_BYTES);
    assertThat(files()).containsExactly("store-1.log");
    assertThat(LogValidator.firstIndex(file(1))).contains(8L);
  }
}
