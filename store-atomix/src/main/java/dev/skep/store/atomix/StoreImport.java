package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Snapshot;
import dev.skep.api.state.Transaction;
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
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Gatherers;

/**
 * Creates a single-member store that starts from an existing cluster state. The state is written to
 * the Raft log, so managers that join later receive it like any other change.
 */
public final class StoreImport {
  /** Number of blobs per transaction. It keeps a transaction far below the size limit. */
  private static final int BLOBS_PER_TRANSACTION = 16;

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
    StoreStateMachine machine =
        new StoreStateMachine(
            Runnable::run, new LocalEntryCache(), new PendingCommits(Runnable::run));
    ElectionListener listener = new ElectionListener();
    try (PeerTransport transport = PeerTransport.open(settings.peers());
        RaftNode raft = RaftNode.open(settings.raft(), transport, machine, listener)) {
      await(raft.start(new StartMode.Bootstrap(Set.of(settings.self().toString()))));
      await(listener.elected);
      await(raft.propose(snapshotWithoutBlobs(state)));
      // Secrets and configs can exceed the size limit of a command, so they follow in batches.
      for (List<Resource> blobs :
          state
              .resources(Kind.BLOB)
              .gather(Gatherers.windowFixed(BLOBS_PER_TRANSACTION))
              .toList()) {
        Id id = Id.derive(settings.self(), "import/" + blobs.getFirst().id());
        Transaction puts =
            Transaction.of(id, blobs.stream().<Mutation>map(Mutation.Put::new).toList());
        await(raft.propose(StoreCodec.encode(new LogEntry(puts, state.time()))));
      }
    }
    if (machine.state().count(Kind.BLOB) != state.count(Kind.BLOB)) {
      throw new IllegalStateException("the store rejected the content of a secret or config");
    }
  }

  private static byte[] snapshotWithoutBlobs(ClusterState state) throws IOException {
    List<Resource> resources =
        Snapshot.resources(state).filter(resource -> resource.kind() != Kind.BLOB).toList();
    ByteArrayOutputStream command = new ByteArrayOutputStream();
    command.write(StoreStateMachine.IMPORT);
    StoreCodec.writeSnapshot(Snapshot.restore(Snapshot.header(state), resources), command);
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
