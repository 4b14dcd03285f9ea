package dev.skep.store.atomix.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.atomix.protocols.raft.partition.impl.RaftNamespaces;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.StorageLevel;
import io.atomix.storage.journal.Indexed;
import io.atomix.storage.journal.JournalReader;
import io.atomix.storage.journal.SegmentedJournal;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SegmentWriterTest {
  private static final int SEGMENT_BYTES = 1 << 16;

  @TempDir Path directory;

  static SegmentedJournal<RaftLogEntry> open(Path directory, int segmentBytes, int entryBytes) {
    return SegmentedJournal.<RaftLogEntry>builder()
        .withDirectory(directory.toFile())
        .withStorageLevel(StorageLevel.DISK)
        .withNamespace(RaftNamespaces.RAFT_STORAGE)
        .withMaxSegmentSize(segmentBytes)
        .withMaxEntrySize(entryBytes)
        .build();
  }

  private static SegmentedJournal<RaftLogEntry> open(Path directory) {
    return open(directory, SEGMENT_BYTES, 40);
  }

  /** Returns the writer of the active segment. */
  static SegmentWriter writer(SegmentedJournal<RaftLogEntry> journal) throws Exception {
    return SegmentWriter.install(List.copyOf(journal.segments(1)).getLast(), _ -> {});
  }

  private static void append(SegmentedJournal<RaftLogEntry> journal, long term, int count) {
    for (int i = 0; i < count; i++) {
      journal.writer().append(new InitializeEntry(term, 1));
    }
  }

  private FileChannel scratchFile() throws IOException {
    return FileChannel.open(
        directory.resolve("any"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  private static List<Long> terms(SegmentedJournal<RaftLogEntry> journal) {
    try (JournalReader<RaftLogEntry> reader = journal.openReader(1)) {
      List<Long> terms = new ArrayList<>();
      while (reader.hasNext()) {
        Indexed<RaftLogEntry> next = reader.next();
        terms.add(next.entry().term());
      }
      return terms;
    }
  }

  /**
   * Atomix zeroes only part of a truncated range, so stale entries could be read after new entries
   * of the same size.
   */
  @Test
  void truncatedEntriesDoNotReappearAfterNewAppends() throws Exception {
    List<Long> expected = new ArrayList<>(List.of(1L));
    for (int replaced = 1; replaced < 12; replaced++) {
      Path logDirectory = Files.createDirectory(directory.resolve("" + replaced));
      try (SegmentedJournal<RaftLogEntry> journal = open(logDirectory)) {
        SegmentWriter writer = writer(journal);
        append(journal, 1, 40);
        long previousEnd = writer.position();
        journal.writer().truncate(1);
        writer.zeroUpTo(previousEnd);
        append(journal, 2, replaced);
      }
      expected.add(2L);
      try (SegmentedJournal<RaftLogEntry> journal = open(logDirectory)) {
        assertThat(terms(journal)).isEqualTo(expected);
      }
    }
  }

  @Test
  void syncsOnlyOncePerChange() throws Exception {
    AtomicInteger syncs = new AtomicInteger();
    try (SegmentedJournal<RaftLogEntry> journal = open(directory)) {
      SegmentWriter writer =
          new SegmentWriter(
              writer(journal), scratchFile(), SEGMENT_BYTES, syncs::incrementAndGet, _ -> {});
      writer.flush();
      writer.append(new InitializeEntry(1, 1));
      writer.flush();
      writer.commit(1);
      writer.flush();
      assertThat(syncs).hasValue(2);

      writer.truncate(0);
      writer.flush();
      assertThat(syncs).hasValue(3);
    }
  }

  @Test
  void syncFailureIsReportedOnceAndFailsLaterFlushes() throws Exception {
    List<IOException> failures = new ArrayList<>();
    try (SegmentedJournal<RaftLogEntry> journal = open(directory)) {
      SegmentWriter writer =
          new SegmentWriter(
              writer(journal),
              scratchFile(),
              SEGMENT_BYTES,
              () -> {
                throw new IOException("disk failure");
              },
              failures::add);
      assertThatThrownBy(writer::flush).hasRootCauseMessage("disk failure");
      assertThatThrownBy(writer::flush)
          .hasMessageContaining("an earlier sync of the Raft log failed")
          .hasRootCauseMessage("disk failure");
      assertThat(failures).hasSize(1);
    }
  }

  /** Atomix creates a sparse file, so the writer has to allocate the blocks. */
  @Test
  void preallocatesDiskBlocksForNextEntry() throws Exception {
    try (SegmentedJournal<RaftLogEntry> journal = open(directory)) {
      SegmentWriter writer = writer(journal);
      writer.append(new InitializeEntry(1, 1));
      writer.flush();

      Path file = journal.segments(1).iterator().next().file().file().toPath();
      Process stat = new ProcessBuilder("stat", "--format=%b", file.toString()).start();
      long blocks =
          Long.parseLong(
              new String(stat.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip());
      assertThat(blocks * 512).isGreaterThanOrEqualTo(SEGMENT_BYTES);
    }
  }
}
