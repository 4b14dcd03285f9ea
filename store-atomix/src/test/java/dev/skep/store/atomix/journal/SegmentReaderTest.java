package dev.skep.store.atomix.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.atomix.primitive.operation.OperationId;
import io.atomix.primitive.operation.PrimitiveOperation;
import io.atomix.protocols.raft.storage.log.entry.CommandEntry;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.JournalReader;
import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.SegmentedJournal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that readers return the current content of the log after any sequence of operations.
 * Entries are distinguished by their terms.
 */
class SegmentReaderTest {
  private static final int SEEDS = 100;
  private static final int STEPS = 150;

  /** Segment size in bytes, small enough that a test spans several segments. */
  private static final int SEGMENT_BYTES = 4096;

  @TempDir Path directory;

  private static RaftLogEntry entry(Random random, long term) {
    OperationId apply = OperationId.command("apply");
    return random.nextInt(5) == 0
        ? new InitializeEntry(term, 1)
        : new CommandEntry(term, 1, 1, 1, new PrimitiveOperation(apply, new byte[9]));
  }

  private static JournalSegment<RaftLogEntry> last(SegmentedJournal<RaftLogEntry> journal) {
    return List.copyOf(journal.segments(1)).getLast();
  }

  @Test
  void readersStayConsistentUnderRandomAppendsAndTruncations() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      Path logDirectory = Files.createDirectory(directory.resolve("" + seed));
      try (SegmentedJournal<RaftLogEntry> journal =
          SegmentWriterTest.open(logDirectory, SEGMENT_BYTES, 200)) {
        run(journal, new Random(seed), "seed " + seed);
      }
    }
  }

  private static void run(SegmentedJournal<RaftLogEntry> journal, Random random, String seed)
      throws Exception {
    List<Long> terms = new ArrayList<>();
    JournalReader<RaftLogEntry> reader = journal.openReader(1);
    for (int step = 0; step < STEPS; step++) {
      switch (random.nextInt(8)) {
        case 0 -> {
          int end = terms.isEmpty() ? 0 : random.nextInt(terms.size());
          journal.writer().truncate(end);
          terms.subList(end, terms.size()).clear();
          SegmentWriterTest.writer(journal).zeroUpTo(SEGMENT_BYTES);
          // The built-in Atomix readers do not detect that prefetched entries were replaced.
          reader.reset(reader.getNextIndex());
        }
        case 1 -> reader.reset(1 + random.nextInt(terms.size() + 1));
        case 2 -> SegmentWriterTest.writer(journal).wrapReaders(last(journal));
        case 3, 4 -> {
          for (int i = random.nextInt(20); i > 0 && reader.hasNext(); i--) {
            long index = reader.getNextIndex();
            assertThat(reader.next().entry().term())
                .as("%s, step %d, entry %d", seed, step, index)
                .isEqualTo(terms.get((int) index - 1));
            assertThat(reader.getCurrentIndex()).isEqualTo(index);
          }
        }
        default -> {
          for (int i = random.nextInt(12); i > 0; i--) {
            journal.writer().append(entry(random, step + 1));
            terms.add(step + 1L);
          }
        }
      }
      assertThat(reader.hasNext())
          .as("%s, step %d", seed, step)
          .isEqualTo(reader.getNextIndex() <= terms.size());
    }
  }
}
