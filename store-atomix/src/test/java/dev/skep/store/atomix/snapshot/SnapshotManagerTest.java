package dev.skep.store.atomix.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.store.atomix.log.DiskSpace;
import dev.skep.store.atomix.proposal.RaftCommand;
import dev.skep.store.atomix.raft.RecordingStateMachine;
import dev.skep.store.atomix.snapshot.files.SnapshotChain;
import dev.skep.store.atomix.snapshot.files.StateFile;
import dev.skep.store.atomix.snapshot.files.StateFiles;
import io.atomix.primitive.service.BackupInput;
import io.atomix.primitive.service.impl.DefaultBackupInput;
import io.atomix.primitive.service.impl.DefaultBackupOutput;
import io.atomix.storage.buffer.HeapBuffer;
import io.atomix.utils.serializer.Namespaces;
import io.atomix.utils.serializer.Serializer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotManagerTest {
  private static final Serializer SERIALIZER = Serializer.using(Namespaces.BASIC);

  /**
   * Maximum number of bytes to buffer before a state file is written. Three large commands exceed
   * this limit.
   */
  private static final int MAX_TAIL_BYTES = 8 << 10;

  private static final int LARGE_LINE_BYTES = 3 << 10;

  @TempDir Path directory;

  /** A member's state and its state files. By default, files are written synchronously. */
  private final class Member implements SnapshotManager.ChainFetcher {
    final RecordingStateMachine stateMachine = new RecordingStateMachine();
    final AppliedState state = new AppliedState(stateMachine);
    final StateFiles files;
    final SnapshotManager snapshots;
    final List<Member> peers = new ArrayList<>();
    int fetchCount;
    long index;

    Member(String name) throws IOException {
      this(name, Runnable::run);
    }

    Member(String name, Executor writer) throws IOException {
      files = new StateFiles(directory.resolve(name));
      snapshots =
          new SnapshotManager(
              state,
              stateMachine,
              files,
              this,
              () -> List.of("peer"),
              new DiskSpace(directory, 0),
              MAX_TAIL_BYTES,
              writer);
    }

    @Override
    public Optional<SnapshotChain> fetch(long minIndex, Collection<String> from) {
      fetchCount++;
      for (Member peer : peers) {
        SnapshotChain offered = peer.snapshots.chain();
        if (offered.lastIndex() >= minIndex) {
          try {
            for (StateFile file : offered.files()) {
              files.receive(file, offset -> peer.files.readChunk(file, offset, 1 << 16));
            }
          } catch (IOException e) {
            throw new AssertionError(e);
          }
          return Optional.of(offered);
        }
      }
      return Optional.empty();
    }

    void apply(RaftCommand entry) {
      snapshots.apply(++index, RaftCommand.encode(entry));
    }

    void apply(String line) {
      apply(new RaftCommand.Batch(List.of(line.getBytes(StandardCharsets.UTF_8)), false));
    }

    HeapBuffer backup() throws IOException {
      HeapBuffer buffer = HeapBuffer.allocate(1024, Integer.MAX_VALUE);
      snapshots.backup(new DefaultBackupOutput(buffer, SERIALIZER));
      return buffer;
    }

    void restore(HeapBuffer backup) throws Exception {
      BackupInput in = new DefaultBackupInput(backup.flip(), SERIALIZER);
      snapshots.restore(in);
    }
  }

  private static String largeLine(char letter) {
    return String.valueOf(letter).repeat(LARGE_LINE_BYTES);
  }

  @Test
  void emptyEntriesDoNotAccumulateInMemory() throws Exception {
    Member a = new Member("a");
    for (int second = 0; second < 100; second++) {
      a.apply(new RaftCommand.Batch(List.of(), false));
    }
    assertThat(a.snapshots.chain().lastIndex()).isGreaterThan(50);
  }

  @Test
  void smallStateIsEmbeddedInRaftSnapshot() throws Exception {
    Member a = new Member("a");
    a.apply(new RaftCommand.Members(Set.of("a", "b"), true));
    a.apply("one");
    a.apply("two");
    Member b = new Member("b");
    b.restore(a.backup());
    assertThat(b.stateMachine.lines()).containsExactly("one", "two");
    assertThat(b.state.members()).containsExactlyInAnyOrder("a", "b");
    assertThat(b.state.index()).isEqualTo(3);
    assertThat(b.fetchCount).isZero();
  }

  private static void applyLargeLines(Member member, int lines) {
    for (int i = 0; i < lines; i++) {
      member.apply(largeLine((char) ('a' + member.index % 26)));
    }
  }

  @Test
  void largeStateIsWrittenToFilesAndFetchedFromPeer() throws Exception {
    Member a = new Member("a");
    applyLargeLines(a, 5);
    a.apply("last");
    HeapBuffer backup = a.backup();
    assertThat(backup.position()).isLessThan(3 * LARGE_LINE_BYTES);
    assertThat(a.snapshots.chain().fullSnapshotBytes()).isPositive();
    Member b = new Member("b");
    b.peers.add(a);
    b.restore(backup);
    assertThat(b.fetchCount).isEqualTo(1);
    assertThat(b.stateMachine.lines()).isEqualTo(a.stateMachine.lines());
    assertThat(b.snapshots.chain()).isEqualTo(a.snapshots.chain());
  }

  @Test
  void writesDeltasUntilTheyOutgrowFullSnapshot() throws Exception {
    Member a = new Member("a");
    applyLargeLines(a, 20);
    SnapshotChain first = a.snapshots.chain();
    applyLargeLines(a, 4);
    SnapshotChain second = a.snapshots.chain();
    assertThat(second.files()).startsWith(first.files().getFirst()).hasSizeGreaterThan(1);
    assertThat(second.deltaBytes()).isLessThanOrEqualTo(second.fullSnapshotBytes());
    a.apply("last");
    Member restarted = new Member("a");
    restarted.restore(a.backup());
    assertThat(restarted.stateMachine.lines()).isEqualTo(a.stateMachine.lines());
    assertThat(restarted.fetchCount).isZero();
    applyLargeLines(a, 30);
    assertThat(a.snapshots.chain().baseIndex()).isGreaterThan(second.baseIndex());
  }

  /**
   * A write can finish at any point during {@code apply}. If the next write starts before that file
   * is in the chain, its delta does not continue the chain. The members run concurrently, so that
   * the writers preempt the threads that apply entries.
   */
  @Test
  void writeStartsOnlyAfterThePreviousFileIsInTheChain() throws Exception {
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<?>> results = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        Queue<Runnable> queued = new ArrayDeque<>();
        Member member = new Member("member-" + i, queued::add);
        results.add(threads.submit(() -> applyDuringWrites(member, queued, threads)));
      }
      for (Future<?> result : results) {
        result.get();
      }
    }
  }

  private static void applyDuringWrites(Member member, Queue<Runnable> queued, Executor writer) {
    byte[] entry = RaftCommand.encode(new RaftCommand.Batch(List.of(), false));
    long previous = -1;
    CompletableFuture<?> write = CompletableFuture.completedFuture(null);
    for (int writes = 0; writes < 200; writes++) {
      // The limit bounds the memory. If the disk is slow, the rest of the write is awaited.
      long limit = member.index + 200_000;
      while (queued.isEmpty() && member.index < limit) {
        member.snapshots.apply(++member.index, entry);
      }
      write.join();
      while (queued.isEmpty() && member.index < limit + 100) {
        member.snapshots.apply(++member.index, entry);
      }
      assertThat(member.snapshots.chain().lastIndex()).isGreaterThan(previous);
      previous = member.snapshots.chain().lastIndex();
      write = CompletableFuture.runAsync(queued.remove(), writer);
    }
  }

  @Test
  void laggingMemberCatchesUpFromNewerSnapshot() throws Exception {
    Member a = new Member("a");
    applyLargeLines(a, 20);
    Member b = new Member("b");
    b.peers.add(a);
    b.restore(a.backup());
    b.index = a.index;
    applyLargeLines(a, 4);
    b.restore(a.backup());
    assertThat(b.stateMachine.lines()).isEqualTo(a.stateMachine.lines());
  }

  @Test
  void replacesCorruptStateFileWithPeerCopy() throws Exception {
    Member a = new Member("a");
    applyLargeLines(a, 5);
    HeapBuffer backup = a.backup();
    Member b = new Member("b");
    for (StateFile file : a.snapshots.chain().files()) {
      b.files.receive(file, offset -> a.files.readChunk(file, offset, 1 << 20));
    }
    for (java.io.File file : directory.resolve("b").toFile().listFiles()) {
      java.nio.file.Files.write(file.toPath(), new byte[100]);
    }
    b.peers.add(a);
    b.restore(backup);
    assertThat(b.stateMachine.lines()).isEqualTo(a.stateMachine.lines());
  }

  @Test
  void snapshotPreservesFragmentsOfIncompleteCommand() throws Exception {
    Member a = new Member("a");
    applyLargeLines(a, 5);
    a.apply(new RaftCommand.Fragment(0, 2, "left ".getBytes(StandardCharsets.UTF_8), false));
    Member b = new Member("b");
    b.peers.add(a);
    b.restore(a.backup());
    b.index = a.index;
    b.apply(new RaftCommand.Fragment(1, 2, "right".getBytes(StandardCharsets.UTF_8), false));
    assertThat(b.stateMachine.lines().getLast()).isEqualTo("left right");
  }

  @Test
  void discardsPendingFragmentsUnlessNextBatchIsInterleaved() throws Exception {
    Member a = new Member("a");
    a.apply(new RaftCommand.Fragment(0, 2, "left ".getBytes(StandardCharsets.UTF_8), false));
    a.apply(new RaftCommand.Batch(List.of("between".getBytes(StandardCharsets.UTF_8)), true));
    a.apply(new RaftCommand.Fragment(1, 2, "right".getBytes(StandardCharsets.UTF_8), false));
    a.apply(new RaftCommand.Fragment(0, 2, "given up".getBytes(StandardCharsets.UTF_8), false));
    a.apply("later");
    a.apply(new RaftCommand.Fragment(1, 2, "too late".getBytes(StandardCharsets.UTF_8), false));
    assertThat(a.stateMachine.lines()).containsExactly("between", "left right", "later");
  }

  @Test
  void restoringOwnOlderSnapshotLeavesStateUnchanged() throws Exception {
    Member a = new Member("a");
    a.apply("one");
    HeapBuffer backup = a.backup();
    a.apply("two");
    a.restore(backup);
    assertThat(a.stateMachine.lines()).containsExactly("one", "two");
  }

  @Test
  void deletesUnusedStateFiles() throws Exception {
    Member a = new Member("a");
    for (int round = 0; round < 20; round++) {
      applyLargeLines(a, 4);
      a.backup();
    }
    long base = a.snapshots.chain().baseIndex();
    assertThat(a.files.list().stream().filter(StateFile::isFullSnapshot))
        .hasSizeLessThanOrEqualTo(3)
        .anyMatch(snapshot -> snapshot.index() == base);
  }

  @Test
  void rejectsUnsupportedSnapshotFormat() throws Exception {
    HeapBuffer unknown = HeapBuffer.allocate(64, 64);
    unknown.writeInt(99);
    Member a = new Member("a");
    assertThatThrownBy(() -> a.restore(unknown)).hasMessageContaining("format 99");
  }
}
