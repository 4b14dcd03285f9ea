package dev.skep.store.atomix;

import dev.skep.api.state.ClusterState;
import dev.skep.api.util.AtomicFile;
import dev.skep.store.atomix.raft.RaftNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.UnaryOperator;

/**
 * Replaces a store on which a {@linkplain AtomixStore#forceNewCluster new cluster was forced} with
 * one that starts from a state derived from it. Only the start of a Raft log can skip revisions, so
 * the new store is written next to the old one, and then takes its place.
 *
 * <p>The progress is derived from the files, so a rebuild continues after a crash at any point. The
 * store must not be opened while a rebuild is {@linkplain #isPending pending}.
 */
public final class StoreRebuild {
  /** The subdirectory with the data that a repair has removed, which an operator may still need. */
  private static final String DAMAGED = "damaged";

  private StoreRebuild() {}

  /** Returns whether the store in a directory has been forced, and has not been replaced yet. */
  public static boolean isPending(Path directory) {
    return RaftNode.wasForced(directory) || Files.exists(previous(directory));
  }

  /**
   * Completes a pending rebuild, and blocks until it is on disk. The node ID stays the same, and
   * the Raft term continues.
   *
   * @param settings the store's settings, which must allow no connections to peers
   * @param recovery derives the first state of the new store, which has no term, from the last
   *     state of the old one
   * @throws IOException if the files cannot be read or written; the rebuild then stays pending
   */
  public static void complete(StoreSettings settings, UnaryOperator<ClusterState> recovery)
      throws IOException {
    Path directory = settings.raft().directory();
    Path next = next(directory);
    Path previous = previous(directory);
    if (RaftNode.wasForced(directory)) {
      AtomicFile.deleteTree(next);
      // A crash may have interrupted the change of the Raft configuration.
      RaftNode.forceNewCluster(settings.raft());
      StoreImport.Contents old = StoreImport.read(settings);
      StoreImport.run(
          settings.withRaft(settings.raft().withDirectory(next)),
          recovery.apply(old.state()),
          old.term());
      AtomicFile.syncDirectory(next);
      AtomicFile.rename(directory, previous);
    }
    if (Files.exists(next)) {
      AtomicFile.rename(next, directory);
    }
    if (Files.exists(previous.resolve(DAMAGED))) {
      AtomicFile.deleteTree(directory.resolve(DAMAGED));
      AtomicFile.rename(previous.resolve(DAMAGED), directory.resolve(DAMAGED));
    }
    AtomicFile.deleteTree(previous);
    AtomicFile.syncParent(previous);
  }

  /** Deletes a store, including the files of a pending rebuild. */
  public static void deleteStore(Path directory) throws IOException {
    AtomicFile.deleteTree(previous(directory));
    AtomicFile.deleteTree(next(directory));
    AtomicFile.deleteTree(directory);
  }

  private static Path next(Path directory) {
    return directory.resolveSibling(directory.getFileName() + ".next");
  }

  private static Path previous(Path directory) {
    return directory.resolveSibling(directory.getFileName() + ".previous");
  }
}
