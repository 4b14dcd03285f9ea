package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.EventReason.Category;
import dev.skep.api.model.Reason;
import dev.skep.api.state.index.PersistentIterators;
import io.vavr.collection.HashMap;
import io.vavr.collection.Map;
import io.vavr.collection.TreeMap;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The immutable part of the {@link EventHistory} that keeps the entries that are not routine, after
 * newer ones have displaced them from the recent entries.
 *
 * <p>Entries are dropped only when the archive is full, so a clock that jumps ahead does not empty
 * it. They are dropped in batches, so an addition takes amortized logarithmic time.
 *
 * @param byNumber the entries by the number of their event
 * @param byOwner the events of each owner, newest first
 * @param bytes the sum of the {@linkplain #sizeOf(HistoryEntry) sizes} of the entries
 */
record EventArchive(
    TreeMap<Long, HistoryEntry> byNumber,
    Map<Id, io.vavr.collection.List<Event>> byOwner,
    long bytes) {
  /** Age up to which an entry is dropped only if its share is used up. */
  static final Duration RETENTION = Duration.ofDays(7);

  /** Maximum size. Each manager's heap, each snapshot, and each backup contains the archive. */
  static final long MAX_BYTES = 5L << 20;

  /** Size to which a full archive is reduced, which is about 7,000 entries. */
  static final long TRIMMED_BYTES = 4L << 20;

  static final EventArchive EMPTY = new EventArchive(TreeMap.empty(), HashMap.empty(), 0);

  /** Estimated size of an entry without its strings. */
  private static final int ENTRY_BYTES = 500;

  /** Estimated size of a reason or an argument without its strings. */
  private static final int DETAIL_BYTES = 100;

  private static final Pattern AFTER_SEPARATOR = Pattern.compile("(?<=[-_])");

  /** Maximum number of parts into which a name is split, which limits the cost of trimming. */
  private static final int MAX_NAME_PARTS = 4;

  /** Rebuilds an archive from the result of {@link #entries}. */
  static EventArchive of(Stream<HistoryEntry> entries) {
    EventArchive archive = EMPTY;
    for (HistoryEntry entry : entries.toList()) {
      archive = archive.with(entry);
    }
    return archive;
  }

  /** Returns the entries, oldest first. */
  Stream<HistoryEntry> entries() {
    return PersistentIterators.stream(byNumber.valuesIterator());
  }

  /**
   * Adds an entry, unless it is routine. The entries of one owner must arrive in order.
   *
   * @param reason the reason of the entry's event
   */
  EventArchive offer(HistoryEntry entry, EventReason reason) {
    boolean repeatsSuccess =
        reason.isRecurringSuccess()
            && eventsOf(entry.scope().owner())
                .find(earlier -> earlier.is(reason) || earlier.category() == Category.PROBLEM)
                .exists(earlier -> earlier.is(reason));
    return reason.category() == Category.ROUTINE || repeatsSuccess ? this : with(entry);
  }

  private io.vavr.collection.List<Event> eventsOf(Id owner) {
    return byOwner.getOrElse(owner, io.vavr.collection.List.empty());
  }

  private EventArchive with(HistoryEntry entry) {
    Id owner = entry.scope().owner();
    return new EventArchive(
        byNumber.put(entry.event().number(), entry),
        byOwner.put(owner, eventsOf(owner).prepend(entry.event())),
        bytes + sizeOf(entry));
  }

  /**
   * An archive within its limit, and the number of entries that were dropped before they expired.
   */
  record Trimmed(EventArchive archive, int lost) {}

  /**
   * Reduces a full archive. It drops expired entries first, and then those of the largest shares.
   */
  Trimmed trim(Instant now) {
    if (bytes <= MAX_BYTES) {
      return new Trimmed(this, 0);
    }
    Instant cutoff = now.minus(RETENTION);
    List<Candidate> current = new ArrayList<>();
    List<Candidate> expired = new ArrayList<>();
    for (HistoryEntry entry : entries().toList().reversed()) {
      (entry.event().at().isBefore(cutoff) ? expired : current)
          .add(new Candidate(entry, sizeOf(entry), sharesOf(entry)));
    }
    List<HistoryEntry> kept = new ArrayList<>();
    long total = 0;
    for (Candidate next :
        Stream.concat(fairOrder(current, 0).stream(), expired.stream()).toList()) {
      total += next.size();
      if (total <= TRIMMED_BYTES) {
        kept.add(next.entry());
      }
    }
    return new Trimmed(
        of(kept.stream().sorted(HistoryEntry.OLDEST_FIRST)),
        Math.max(0, current.size() - kept.size()));
  }

  private record Candidate(HistoryEntry entry, int size, List<Object> shares) {}

  /**
   * Returns the keys of the nested shares that an entry counts toward, outermost first. Names are
   * split, so that a deployer with the scope {@code pr-*} gains nothing by creating many stacks.
   */
  private static List<Object> sharesOf(HistoryEntry entry) {
    Event event = entry.event();
    String stack = entry.scope().stack();
    List<Object> keys = new ArrayList<>(List.of(stack.isEmpty()));
    String name = stack;
    if (stack.isEmpty()) {
      keys.add(event.kind());
      name = entry.scope().service().isEmpty() ? event.name() : entry.scope().service();
    }
    keys.addAll(List.of(AFTER_SEPARATOR.split(name, MAX_NAME_PARTS)));
    keys.addAll(List.of(event.category(), event.reason(), entry.scope().owner()));
    return keys;
  }

  /**
   * Orders entries by hierarchical fair queuing, so that each prefix of the result is a max-min
   * fair selection. The order is total, and therefore the same on all managers.
   *
   * @param group the entries whose first {@code depth} shares are equal, newest first
   */
  private static List<Candidate> fairOrder(List<Candidate> group, int depth) {
    if (group.size() <= 1 || depth == group.getFirst().shares().size()) {
      return group;
    }
    record Ranked(Candidate candidate, long usedBytes) {}
    List<Ranked> ranked = new ArrayList<>();
    for (List<Candidate> share :
        group.stream().collect(Collectors.groupingBy(it -> it.shares().get(depth))).values()) {
      long used = 0;
      for (Candidate candidate : fairOrder(share, depth + 1)) {
        used += candidate.size();
        ranked.add(new Ranked(candidate, used));
      }
    }
    ranked.sort(
        Comparator.comparingLong(Ranked::usedBytes)
            .thenComparing(it -> it.candidate().entry(), HistoryEntry.OLDEST_FIRST.reversed()));
    return ranked.stream().map(Ranked::candidate).toList();
  }

  /**
   * Estimates an entry's size in bytes. It uses only stored values, which all releases agree on.
   */
  static int sizeOf(HistoryEntry entry) {
    Event event = entry.event();
    return ENTRY_BYTES
        + event.name().length()
        + event.actor().length()
        + event.text().length()
        + entry.scope().stack().length()
        + entry.scope().service().length()
        + sizeOf(event.detail());
  }

  private static int sizeOf(@Nullable Reason detail) {
    return detail == null
        ? 0
        : DETAIL_BYTES
            + detail.arguments().values().stream().mapToInt(it -> DETAIL_BYTES + it.length()).sum()
            + detail.causes().stream().mapToInt(EventArchive::sizeOf).sum();
  }
}
