package dev.skep.simulation;

/**
 * The current fault probabilities and delays. {@link FaultInjector} sets them, and the simulated
 * components read them.
 */
final class FaultSettings {
  private static final long NORMAL_LATENCY = 5;

  /** Probability that a message is lost, which breaks its connection. */
  double messageLossRate;

  /** Probability that a message is delivered twice. */
  double duplicationRate;

  /** Maximum message latency, in milliseconds. */
  long latency = NORMAL_LATENCY;

  /** Probability that a commit fails with a conflict. */
  double conflictRate;

  /** Probability that the outcome of a commit is unknown. */
  double unknownOutcomeRate;

  /** Probability that a commit fails because there is no leader. */
  double noLeaderRate;

  /** Maximum commit latency, in milliseconds. */
  long commitTime = NORMAL_COMMIT_TIME;

  /** Probability that creating or starting a container fails. */
  double startFailureRate;

  /** Probability that an image pull stalls. */
  double pullStallRate;

  /** Time in milliseconds after which a stalled pull fails. The default is that of the agent. */
  long pullStallTimeout = 120_000;

  /** Probability that a container exits on its own within about a minute. */
  double earlyExitRate;

  /**
   * An image whose containers always fail to start, as after a bad build. Empty if all images work.
   */
  String brokenImage = "";

  /** Time that a container needs to stop, in milliseconds, or 0 for a random time. */
  long stopTime;

  /** Whether a user who prunes volumes first removes the containers that protect them. */
  boolean removesGuards = true;

  /** Whether no node has room for the capture of a backup. */
  boolean capturesFail;

  /** Whether a backup that has begun to save a volume must wait until this is false again. */
  boolean savesBlocked;

  /** Additional time for each call of the cleanup of incomplete copies, in milliseconds. */
  long cleanupDelay;

  /**
   * Maximum commit latency without faults. The resulting average of 10 ms matches the real store on
   * a slow disk.
   */
  private static final long NORMAL_COMMIT_TIME = 20;

  /**
   * The time until which a fault may delay the leader's decisions without interrupting its quorum,
   * in milliseconds on the simulation's reference clock.
   */
  long leaderDisturbedUntil;

  boolean isNetworkHealthy() {
    return messageLossRate == 0 && latency == NORMAL_LATENCY;
  }

  void resetNetwork() {
    messageLossRate = 0;
    duplicationRate = 0;
    latency = NORMAL_LATENCY;
  }

  void resetStore() {
    conflictRate = 0;
    unknownOutcomeRate = 0;
    noLeaderRate = 0;
    commitTime = NORMAL_COMMIT_TIME;
  }

  void reset() {
    resetNetwork();
    resetStore();
    startFailureRate = 0;
    pullStallRate = 0;
    earlyExitRate = 0;
    brokenImage = "";
    stopTime = 0;
    capturesFail = false;
    savesBlocked = false;
    cleanupDelay = 0;
  }
}
