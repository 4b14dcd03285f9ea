package dev.skep.store.atomix.log;

/**
 * Thrown when the Raft files are corrupt or incomplete. The message names the file, describes the
 * problem and explains how to recover.
 */
public final class CorruptLogException extends RuntimeException {
  public CorruptLogException(String file, String problem) {
    super(
        file
            + ": "
            + problem
            + "; this manager's data is unusable: remove the manager from the cluster, move the"
            + " directory elsewhere and rejoin, or restore from a backup");
  }

  private CorruptLogException(String message) {
    super(message);
  }

  /**
   * Creates the exception for data loss that is first detected while forcing a new cluster, so that
   * the operator can decide whether to accept it.
   */
  public static CorruptLogException forUnreportedLoss(String file, String problem) {
    return new CorruptLogException(
        file
            + ": "
            + problem
            + ". To keep these changes, run 'skep swarm init --force-new-cluster' on another"
            + " manager that has them. To continue without them, run the command again on this"
            + " manager");
  }

  /**
   * Creates the exception for a cluster's only manager, which cannot recover missing data from a
   * peer.
   *
   * @param hasRemainingData whether the manager can continue with its remaining data
   */
  public static CorruptLogException forSingleManager(
      String file, String problem, boolean hasRemainingData) {
    return new CorruptLogException(
        file
            + ": "
            + problem
            + ". There is no other manager to recover the data from, so this manager cannot start."
            + " To recover, "
            + (hasRemainingData
                ? "repair the disk, or run 'skep swarm init --force-new-cluster' to continue"
                    + " without the lost data"
                : "restore the data directory from a backup. Otherwise, run 'skep swarm leave --force',"
                    + " which stops this node's tasks and keeps its volumes, and then 'skep cluster"
                    + " restore FILE', or without a backup 'skep swarm init' to create an empty cluster"));
  }
}
