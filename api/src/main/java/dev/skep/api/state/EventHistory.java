package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.state.index.PersistentIterators;
import dev.skep.api.value.Kind;
import io.vavr.collection.HashMap;
import io.vavr.collection.List;
import io.vavr.collection.Map;
import io.vavr.collection.TreeMap;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The immutable event history that users read. It folds repeats into one entry, and is bounded for
 * each {@linkplain EventScope#owner owner} and in total. The cost of adding an event depends only
 * on those bounds, and not on the size of the cluster.
 *
 * <p>Only warnings and the steps of a restart are folded. Any other event of the same owner, such
 * as an update or a node's recovery, starts a new count, so that folding never hides a transition.
 *
 * <p>The history also decides which occurrences live views show. Because this is part of the state
 * machine, all managers send the same stream, and a client can resume it on any of them.
 */
public final class EventHistory {
  /** Maximum number of entries for one owner. This is 2% of the history. */
  public static final int MAX_PER_OWNER = 100;

  /** Maximum number of entries in total, which limits the history to a few MiB. */
  public static final int MAX_ENTRIES = 5_000;

  static final EventHistory EMPTY = new EventHistory(TreeMap.empty(), HashMap.empty());

  /** Maximum time between two occurrences that are folded. */
  private static final Duration FOLD_WINDOW = Duration.ofMinutes(10);

  /** Number of initial occurrences that are announced, so that isolated failures are all shown. */
  private static final int ANNOUNCED_OCCURRENCES = 3;

  /** Minimum time between announcements of the later occurrences. */
  private static final Duration ANNOUNCE_INTERVAL = Duration.ofSeconds(30);

  /** Time after a repeated failure until a crash loop ends. It is twice the longest back-off. */
  private static final Duration CRASH_LOOP_WINDOW = Duration.ofMinutes(1);

  private final TreeMap<Long, HistoryEntry> byNumber;

  /** The entries of each owner, newest first. */
  private final Map<Id, List<Item>> byOwner;

  private EventHistory(TreeMap<Long, HistoryEntry> byNumber, Map<Id, List<Item>> byOwner) {
    this.byNumber = byNumber;
    this.byOwner = byOwner;
  }

  /**
   * An entry with its text reduced to the part that is the same in all repeats. Rendered messages
   * are not compared, because managers of different releases might render them differently.
   */
  private record Item(HistoryEntry entry, String signature) {
    static Item of(HistoryEntry entry) {
      Event event = entry.event();
      return new Item(
          entry,
          event.kind() == Kind.TASK
              ? TaskMessages.normalize(event.text().replace(event.name(), ""))
              : event.text());
    }

    Event event() {
      return entry.event();
    }

    boolean isWarning() {
      return event().isWarning();
    }

    boolean isRestartStep() {
      return event().knownReason().filter(EventReason::isRestartStep).isPresent();
    }

    boolean isFoldable() {
      return isWarning() || isRestartStep();
    }

    boolean isWithin(Duration window, Instant now) {
      return !event().at().plus(window).isBefore(now);
    }

    /** Warnings are folded across the tasks of a service, and restart steps within one slot. */
    boolean repeats(Item earlier) {
      return event().reason().equals(earlier.event().reason())
          && (isWarning() || event().name().equals(earlier.event().name()))
          && signature.equals(earlier.signature)
          && event().actor().equals(earlier.event().actor())
          && Objects.equals(event().detail(), earlier.event().detail())
          && earlier.isWithin(FOLD_WINDOW, event().at());
    }
  }

  /** Rebuilds a history from the result of {@link #entries}. */
  static EventHistory of(Stream<HistoryEntry> entries) {
    EventHistory history = EMPTY;
    for (HistoryEntry entry : entries.toList()) {
      history = history.with(Item.of(entry));
    }
    return history;
  }

  /** Returns all entries, ordered by their latest occurrence, oldest first. */
  public Stream<HistoryEntry> entries() {
    return PersistentIterators.stream(byNumber.valuesIterator());
  }

  /** Returns the name of an owner, even a deleted one, or empty if it has no entries. */
  public Optional<String> nameOf(Kind kind, Id owner) {
    return byOwner
        .getOrElse(owner, List.empty())
        .find(item -> item.event().kind() == kind && item.event().object().equals(owner))
        .map(item -> item.event().name())
        .toJavaOptional();
  }

  /** Returns whether the tasks of a service have recently failed more than once in the same way. */
  public boolean isCrashLooping(Id service, Instant now) {
    return foldable(service)
        .anyMatch(item ->
            item.entry().count() > 1
                && item.event().kind() == Kind.TASK
                && item.isWarning()
                && item.isWithin(CRASH_LOOP_WINDOW, now));
  }

  /** A history after an addition, and the entry that holds the added event. */
  record Addition(EventHistory history, HistoryEntry entry) {}

  /** Adds a committed event, whose number must be higher than all numbers in the history. */
  Addition add(Event event, EventScope scope) {
    Item first = Item.of(HistoryEntry.of(event, scope));
    Optional<HistoryEntry> earlier =
        foldable(scope.owner()).filter(first::repeats).findFirst().map(Item::entry);
    int count =
        earlier.map(entry -> Math.clamp(entry.count() + 1L, 1, Integer.MAX_VALUE)).orElse(1);
    Instant announcedAt = earlier.map(HistoryEntry::announcedAt).orElse(event.at());
    boolean due =
        count <= ANNOUNCED_OCCURRENCES || !event.at().isBefore(announcedAt.plus(ANNOUNCE_INTERVAL));
    // During a crash loop, the warning's count already shows how often the tasks restarted.
    boolean announced =
        due && !(first.isRestartStep() && isCrashLooping(scope.owner(), event.at()));
    HistoryEntry entry =
        new HistoryEntry(event, scope, count, announced, announced ? event.at() : announcedAt);
    EventHistory added =
        earlier.map(this::without).orElse(this).with(new Item(entry, first.signature()));
    return new Addition(added.trimmed(scope.owner()), entry);
  }

  /** Returns the owner's entries after its latest event that cannot be folded, newest first. */
  private Stream<Item> foldable(Id owner) {
    return PersistentIterators.stream(itemsOf(owner).iterator()).takeWhile(Item::isFoldable);
  }

  /**
   * Enforces the bounds. If an owner exceeds its limit, its oldest entry is dropped. Restart steps
   * are dropped first while they fill more than half of that limit, so that starting many replicas
   * does not erase a service's updates and warnings.
   */
  private EventHistory trimmed(Id owner) {
    List<Item> items = itemsOf(owner);
    if (items.size() > MAX_PER_OWNER) {
      boolean dropStep = items.count(Item::isRestartStep) > MAX_PER_OWNER / 2;
      return without(items.findLast(item -> item.isRestartStep() == dropStep).get().entry());
    }
    return byNumber.size() > MAX_ENTRIES ? without(byNumber.head()._2()) : this;
  }

  private List<Item> itemsOf(Id owner) {
    return byOwner.getOrElse(owner, List.empty());
  }

  private EventHistory with(Item item) {
    Id owner = item.entry().scope().owner();
    return new EventHistory(
        byNumber.put(item.event().number(), item.entry()),
        byOwner.put(owner, itemsOf(owner).prepend(item)));
  }

  private EventHistory without(HistoryEntry entry) {
    Id owner = entry.scope().owner();
    long number = entry.event().number();
    List<Item> rest = itemsOf(owner).removeFirst(item -> item.event().number() == number);
    return new EventHistory(
        byNumber.remove(number), rest.isEmpty() ? byOwner.remove(owner) : byOwner.put(owner, rest));
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof EventHistory history && byNumber.equals(history.byNumber);
  }

  @Override
  public int hashCode() {
    return byNumber.hashCode();
  }
}
