package dev.skep.server.leader.git;

import dev.skep.api.model.Access;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.HealthReason;
import dev.skep.api.util.FairSemaphore;
import java.time.Duration;
import java.util.concurrent.Callable;

/**
 * Limits the concurrent downloads of commits, whose duration the Git server chooses. The sources of
 * a deployer share one part of the limit, and so do other sources with the same repository. This
 * class is thread-safe.
 */
final class DownloadQueue {
  /** Maximum number of one owner's downloads. All owners together can have twice as many. */
  private static final int MAX_PER_OWNER = 2;

  private final FairSemaphore permits = new FairSemaphore(MAX_PER_OWNER);
  private final Duration timeout;

  /** Creates a queue in which a download waits for at most the given time. */
  DownloadQueue(Duration timeout) {
    this.timeout = timeout;
  }

  /**
   * Runs a download when it is the source's turn.
   *
   * @throws GitException after the timeout; the message names the downloads in progress
   */
  <T> T run(GitSourceSpec spec, Callable<T> download) throws Exception {
    String owner = ownerOf(spec);
    if (!permits.tryAcquire(owner, timeout)) {
      throw new GitException(
          HealthReason.DOWNLOAD_QUEUED,
          "the download waited %d s for those of %s, and will be retried; check the servers of those sources"
              .formatted(timeout.toSeconds(), String.join(", ", permits.holders())));
    }
    try {
      return download.call();
    } finally {
      permits.release(owner);
    }
  }

  private static String ownerOf(GitSourceSpec spec) {
    Access access = spec.access();
    return access.stacks().isEmpty() ? spec.url() : "stack " + access.stacks().getFirst();
  }
}
