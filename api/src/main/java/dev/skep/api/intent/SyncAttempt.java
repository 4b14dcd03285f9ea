package dev.skep.api.intent;

import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import java.util.Set;

/**
 * The decision to apply a commit. It has no effect once the source has a later sync or generation,
 * so a commit is applied only once even if a deposed leader is still working on it.
 *
 * @param source the source as it was before the repository was polled
 * @param commit the full ID of the commit
 * @param selfHeal whether the commit is applied again to revert manual changes
 */
public record SyncAttempt(GitSource source, String commit, boolean selfHeal) {
  /** Returns the number of the sync that records this attempt. */
  public long number() {
    return source.latest().map(GitSync::number).orElse(0L) + 1;
  }

  /** Returns whether the attempt is still valid, given the current version of its source. */
  public boolean isCurrent(GitSource current) {
    return !current.spec().suspend()
        && current.generation() == source.generation()
        && current.latest().map(GitSync::number).orElse(0L) + 1 == number();
  }

  /**
   * Returns whether this is the first attempt since a user requested a sync or changed the source.
   * Such an attempt also retries the rollouts that have stopped.
   */
  public boolean isRequested() {
    return !selfHeal
        && source.latest().filter(sync -> sync.generation() == source.generation()).isEmpty();
  }

  /** Returns whether a user has confirmed harmful changes for this attempt. */
  public boolean isForced() {
    return isRequested() && source.forcedGeneration() == source.generation();
  }

  /** Returns the names of the volumes that a user has allowed this attempt to abandon. */
  public Set<String> abandonedVolumes() {
    return isRequested() ? Set.copyOf(source.abandonedVolumes()) : Set.of();
  }
}
