package dev.skep.admission.applyset;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.model.StackExpiry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Options for applying manifests.
 *
 * @param set the name of the apply set that tracks the applied objects; empty if only stacks are
 *     applied
 * @param prune whether to delete objects that are no longer in the manifests: the former members of
 *     the apply set, or the former objects of a standalone stack. Stacks in an apply set are always
 *     pruned
 * @param files the file names to record in the stack history
 * @param transferred the objects that move to or from another apply set. They are taken from the
 *     other set instead of being rejected, and released instead of being pruned.
 * @param retry whether to resume paused updates, and to run failed jobs and services again, even if
 *     their specs are unchanged
 * @param ttl the time after which the stack expires, or empty to keep its lifetime. The constructor
 *     rejects a value that is out of range or is combined with an apply set.
 * @param provenance where the manifests of an apply set come from
 */
public record ApplyOptions(
    Optional<String> set,
    boolean prune,
    List<String> files,
    Set<ObjectName> transferred,
    boolean retry,
    Optional<Duration> ttl,
    Provenance provenance) {
  /** Maximum number of file names to record. Additional names are dropped. */
  private static final int MAX_FILES = 20;

  /**
   * Maximum length of a recorded file name. This is greater than the file name length limit on
   * Linux.
   */
  private static final int MAX_FILE_NAME_LENGTH = 256;

  public ApplyOptions {
    files =
        files.stream()
            .limit(MAX_FILES)
            .map(name -> name.substring(0, Math.min(MAX_FILE_NAME_LENGTH, name.length())))
            .toList();
    transferred = Set.copyOf(transferred);
    if (ttl.isPresent() && set.isPresent()) {
      throw Rejection.invalid("only a single stack can have a time to live, and not an apply set");
    }
    if (ttl.filter(it -> it.toSeconds() < 1 || it.compareTo(StackExpiry.MAX_TTL) > 0).isPresent()) {
      throw Rejection.invalid(
          "the time to live must be between 1s and %dd".formatted(StackExpiry.MAX_TTL.toDays()));
    }
  }

  /** Creates options that keep the lifetime of each stack. */
  public ApplyOptions(
      Optional<String> set,
      boolean prune,
      List<String> files,
      Set<ObjectName> transferred,
      boolean retry) {
    this(set, prune, files, transferred, retry, Optional.empty(), Provenance.UNKNOWN);
  }

  /** Returns a copy with the given time to live. */
  public ApplyOptions withTtl(Duration newTtl) {
    return new ApplyOptions(set, prune, files, transferred, retry, Optional.of(newTtl), provenance);
  }

  /** Returns a copy for manifests that come from the given files. */
  public ApplyOptions withProvenance(Provenance newProvenance) {
    return new ApplyOptions(set, prune, files, transferred, retry, ttl, newProvenance);
  }

  /** Creates options that move no object between apply sets, and retry nothing. */
  public ApplyOptions(Optional<String> set, boolean prune, List<String> files) {
    this(set, prune, files, Set.of(), false);
  }

  /** Returns the default options: no apply set, no file names, and pruning enabled. */
  public static ApplyOptions defaults() {
    return new ApplyOptions(Optional.empty(), true, List.of());
  }

  /** Returns whether objects that were removed from a stack's files are deleted. */
  boolean prunesStacks() {
    return prune || set.isPresent();
  }
}
