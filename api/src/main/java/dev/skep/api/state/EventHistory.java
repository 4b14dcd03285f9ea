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
 * The immutable event history that users read. It folds repeats into one entry. The recent entries
 * are bounded for each {@linkplain EventScope#owner owner} and in total, and those that they
 * displace are offered to the {@link EventArchive}. The cost of adding an event depends only on the
 * bounds, and not on the size of the cluster.
 *
 * <p>Only warnings and the steps of a restart are folded. Any other event of the same owner, such
 * as an update or a node's recovery, starts a new count, so that folding never hides a transition.
 *
 * <p>The history also decides which occurrences live views show. Because this is part of the state
 * machine, all managers send the same stream, and a client can resume it on any of them.
 */
public final class EventHistory {
  /** Maximum number of recent entries for one owner. This is 2% of the total. */
  public static final int MAX_PER_OWNER = 100;

  /** Maximum number of recent entries in total, which limits them to a few MiB. */
  public static final int MAX_ENTRIES = 5_000;

  static final EventHistory EMPTY =
      new EventHistory(TreeMap.empty(), HashMap.empty(), EventArchive.EMPTY);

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

  private final EventArchive archive;

  private EventHistory(
      TreeMap<Long, HistoryEntry> byNumber, Map<Id, List<Item>> byOwner, EventArchive archive) {
    this.byNumber = byNumber;
    this.byOwner = byOwner;
    this.archive = archive;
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

    /** Returns the reason, unless a manager at the given feature level might not know it. */
    Optional<EventReason> reasonAt(int level) {
      return event().knownReason().filter(reason -> reason.level() <= level);
    }

    boolean isFoldable(int level) {
      return reasonAt(level).filter(it -> it.isWarning() || it.isRestartStep()).isPresent();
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

  /** Rebuilds a history from the results of {@link #recent} and {@link #archived}. */
  static EventHistory of(Stream<HistoryEntry> recent, Stream<HistoryEntry> archived) {
    EventHistory history = EMPTY.withArchive(EventArchive.of(archived));
    for (HistoryEntry entry : recent.toList()) {
      history = history.with(Item.of(entry));
    }
    return history;
  }

  /** Returns all entries, ordered by their latest occurrence, oldest first. */
  public Stream<HistoryEntry> entries() {
    return archive.bytes() == 0
        ? recent()
        : Stream.concat(archived(), recent()).sorted(HistoryEntry.OLDEST_FIRST);
  }

  Stream<HistoryEntry> archived() {
    return archive.entries();
  }

  /** Returns the entries that are not archived, oldest first. */
  public Stream<HistoryEntry> recent() {
    return PersistentIterators.stream(byNumber.valuesIterator());
  }

  /** Returns the name of an owner, even a deleted one, or empty if it has no recent entries. */
  public Optional<String> nameOf(Kind kind, Id owner) {
    return byOwner
        .getOrElse(owner, List.empty())
        .find(item -> item.event().kind() == kind && item.event().object().equals(owner))
        .map(item -> item.event().name())
        .toJavaOptional();
  }

  /** Returns whether the tasks of a service have recently failed more than once in the same way. */
  public boolean isCrashLooping(Id service, Instant now) {
    return isCrashLooping(service, now, FeatureLevel.supported());
  }

  private boolean isCrashLooping(Id service, Instant now, int level) {
    return foldable(service, level)
        .anyMatch(item ->
            item.entry().count() > 1
                && item.event().kind() == Kind.TASK
                && item.isWarning()
                && item.isWithin(CRASH_LOOP_WINDOW, now));
  }

  /**
   * A history after an addition, the entry that holds the added event, and the number of archived
   * entries that were dropped before they expired.
   */
  record Addition(EventHistory history, HistoryEntry entry, int lost) {}

  /**
   * Adds a committed event by the rules of a feature level. Its number must be higher than all
   * numbers in the history.
   */
  Addition add(Event event, EventScope scope, int level) {
    Item first = Item.of(HistoryEntry.of(event, scope));
    Optional<HistoryEntry> earlier =
        foldable(scope.owner(), level).filter(first::repeats).findFirst().map(Item::entry);
    int count =
        earlier.map(entry -> Math.clamp(entry.count() + 1L, 1, Integer.MAX_VALUE)).orElse(1);
    Instant announcedAt = earlier.map(HistoryEntry::announcedAt).orElse(event.at());
    boolean due =
        count <= ANNOUNCED_OCCURRENCES || !event.at().isBefore(announcedAt.plus(ANNOUNCE_INTERVAL));
    // During a crash loop, the warning's count already shows how often the tasks restarted.
    boolean announced =
        due && !(first.isRestartStep() && isCrashLooping(scope.owner(), event.at(), level));
    @Nullable Instant firstAt =
        level >= FeatureLevel.EVENT_ARCHIVE ? earlier.map(HistoryEntry::start).orElse(null) : null;
    HistoryEntry entry =
        new HistoryEntry(
            event, scope, count, announced, announced ? event.at() : announcedAt, firstAt);
    EventHistory added =
        earlier
            .map(this::without)
            .orElse(this)
            .with(new Item(entry, first.signature()))
            .trimmed(scope.owner(), level);
    EventArchive.Trimmed trimmed = added.archive.trim(event.at());
    return new Addition(added.withArchive(trimmed.archive()), entry, trimmed.lost());
  }

  /** Returns the owner's entries after its latest event that cannot be folded, newest first. */
  private Stream<Item> foldable(Id owner, int level) {
    return PersistentIterators.stream(itemsOf(owner).iterator())
        .takeWhile(item -> item.isFoldable(level));
  }

  /**
   * Enforces the bounds of the recent entries. If an owner exceeds its limit, its oldest entry is
   * dropped. Restart steps are dropped first while they fill more than half of that limit, so that
   * starting many replicas does not erase a service's updates and warnings.
   */
  private EventHistory trimmed(Id owner, int level) {
    List<Item> items = itemsOf(owner);
    if (items.size() > MAX_PER_OWNER) {
      boolean dropStep = items.count(Item::isRestartStep) > MAX_PER_OWNER / 2;
      return displace(items.findLast(item -> item.isRestartStep() == dropStep).get(), level);
    }
    return byNumber.size() > MAX_ENTRIES
        ? displace(itemsOf(byNumber.head()._2().scope().owner()).last(), level)
        : this;
  }

  private EventHistory displace(Item item, int level) {
    EventArchive offered =
        item.reasonAt(level)
            .filter(_ -> level >= FeatureLevel.EVENT_ARCHIVE)
            .map(reason -> archive.offer(item.entry(), reason))
            .orElse(archive);
    return without(item.entry()).withArchive(offered);
  }

  private EventHistory withArchive(EventArchive changed) {
    return new EventHistory(byNumber, byOwner, changed);
  }

  private List<Item> itemsOf(Id owner) {
    return byOwner.getOrElse(owner, List.empty());
  }

  private EventHistory with(Item item) {
    Id owner = item.entry().scope().owner();
    return new EventHistory(
        byNumber.put(item.event().number(), item.entry()),
        byOwner.put(owner, itemsOf(owner).prepend(item)),
        archive);
  }

  private EventHistory without(HistoryEntry entry) {
    Id owner = entry.scope().owner();
    long number = entry.event().number();
    List<Item> rest = itemsOf(owner).removeFirst(item -> item.event().number() == number);
    return new EventHistory(
        byNumber.remove(number),
        rest.isEmpty() ? byOwner.remove(owner) : byOwner.put(owner, rest),
        archive);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof EventHistory history
        && byNumber.equals(history.byNumber)
        && archive.equals(history.archive);
  }

  @Override
  public int hashCode() {
    return byNumber.hashCode();
  }
}
