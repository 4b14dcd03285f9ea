package dev.skep.server.leader.git;

import dev.skep.api.intent.SyncAttempt;
import dev.skep.api.model.GitSource;
import dev.skep.controllers.gitsync.SyncPlanner;
import dev.skep.server.cluster.store.ClusterAccess;

/**
 * Performs the steps that {@link SyncPlanner} chooses for one source. All methods block, and one
 * thread calls them. An unchecked exception means that the step must be planned again.
 */
public interface SourceSynchronizer {
  /** Returns the ID of the commit that the source's ref points to. */
  String poll(GitSource source) throws GitException, InterruptedException;

  /** Applies a commit, or records why it cannot be applied. */
  void apply(SyncAttempt attempt) throws GitException, InterruptedException;

  /** Records the differences between the cluster and the source's latest sync. */
  void checkDrift(GitSource source) throws GitException, InterruptedException;

  /** Creates the synchronizer of one source for one term, to which the access is bound. */
  @FunctionalInterface
  interface Factory {
    SourceSynchronizer create(ClusterAccess cluster);
  }
}
