package dev.skep.store.atomix;

import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Snapshot;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.store.atomix.raft.LeaderView;
import dev.skep.store.atomix.raft.RaftListener;
import dev.skep.store.atomix.raft.RaftNode;
import dev.skep.store.atomix.raft.StartMode;
import dev.skep.store.atomix.transport.PeerTransport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Creates a single-member store that starts from an existing cluster state. The state is written to
 * the Raft log in parts, so its size is not limited, and managers that join later receive it like
 * any other change.
 */
public final class StoreImport {
  /**
   * Size in bytes at which a command is complete. Even with the largest possible resource as its
   * last one, it stays within the size limit of a command.
   */
  static final int PART_BYTES = 1 << 20;

  /** Timeout for the election and for each command. Reaching it indicates a stalled disk. */
  private static final Duration STEP_TIMEOUT = Duration.ofMinutes(2);

  private StoreImport() {}

  /**
   * Writes the store's files and blocks until they are on disk.
   *
   * @param settings the settings of the new store, whose directory must be empty
   * @param state a state without a term; see {@link Snapshot#fork}
   * @throws IOException if the files cannot be written
   */
  public static void run(StoreSettings settings, ClusterState state) throws IOException {
    run(settings, state, 0);
  }

  /** Like {@link #run(StoreSettings, ClusterState)}, but all terms are later than the given one. */
  static void run(StoreSettings settings, ClusterState state, long term) throws IOException {
    StoreStateMachine machine = newMachine();
    ElectionListener listener = new ElectionListener();
    try (PeerTransport transport = PeerTransport.open(settings.peers());
        RaftNode raft = RaftNode.open(settings.raft(), transport, machine, listener)) {
      raft.advanceTerm(term);
      await(raft.start(new StartMode.Bootstrap(Set.of(settings.self().toString()))));
      await(listener.elected);
      Iterator<Resource> resources =
          Snapshot.resources(state)
              .sorted(Comparator.comparing(resource -> resource.kind() != Kind.SERVICE_REVISION))
              .iterator();
      Snapshot.Header incomplete = Snapshot.header(ClusterState.EMPTY);
      while (resources.hasNext()) {
        await(raft.propose(command(incomplete, nextPart(resources))));
      }
      await(raft.propose(command(Snapshot.header(state), List.of())));
    }
  }

  /** The last state of a store, and the latest term that the store has used. */
  record Contents(ClusterState state, long term) {}

  /** Applies the whole Raft log of a single-member store that is not open. */
  static Contents read(StoreSettings settings) throws IOException {
    StoreStateMachine machine = newMachine();
    ElectionListener listener = new ElectionListener();
    try (PeerTransport transport = PeerTransport.open(settings.peers());
        RaftNode raft = RaftNode.open(settings.raft(), transport, machine, listener)) {
      await(raft.start(new StartMode.Join(Set.of())));
      await(listener.elected);
      await(raft.barrier());
      return new Contents(machine.state(), Math.max(raft.leader().term(), machine.state().term()));
    }
  }

  private static StoreStateMachine newMachine() {
    return new StoreStateMachine(
        Runnable::run, new LocalEntryCache(), new PendingCommits(Runnable::run));
  }

  private static List<Resource> nextPart(Iterator<Resource> resources) {
    List<Resource> part = new ArrayList<>();
    int bytes = 0;
    while (bytes < PART_BYTES && resources.hasNext()) {
      part.add(resources.next());
      bytes += StoreCodec.snapshotSize(part.getLast());
    }
    return part;
  }

  private static byte[] command(Snapshot.Header header, List<Resource> resources)
      throws IOException {
    ByteArrayOutputStream command = new ByteArrayOutputStream();
    command.write(StoreStateMachine.IMPORT);
    StoreCodec.writeSnapshot(header, resources.stream(), command);
    return command.toByteArray();
  }

  private static void await(CompletableFuture<?> step) throws IOException {
    try {
      step.get(STEP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new IOException("cannot write the store: " + LeaderRpc.message(Futures.unwrap(e)), e);
    } catch (TimeoutException e) {
      throw new IOException("timed out writing the store; check the disk and its free space", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while writing the store", e);
    }
  }

  private static final class ElectionListener implements RaftListener {
    private final CompletableFuture<Void> elected = new CompletableFuture<>();

    @Override
    public void onLeaderChanged(LeaderView view) {
      if (view.ready()) {
        elected.complete(null);
      }
    }

    @Override
    public void onRemoved() {
      // The only member cannot be removed.
    }

    @Override
    public void onFailed(Throwable cause) {
      elected.completeExceptionally(cause);
    }
  }
}
