package dev.skep.admission.stack;

import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RolloutProgress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes the stack object, which holds the current revision and the revision history. Any change to
 * the stack's services, networks, secrets or configs also changes this object. Concurrent changes
 * to the same stack therefore conflict, and the later one is retried against the new state.
 */
final class StackWriter {
  /** Maximum length of a revision summary, in characters. */
  private static final int MAX_SUMMARY_LENGTH = 1_000;

  /**
   * Maximum encoded size of the revision history in bytes, unless it contains only one revision.
   * Every apply writes the whole stack object, so the history must leave most of the transaction
   * size limit available for the applied objects.
   */
  static final int MAX_HISTORY_BYTES = Store.MAX_TRANSACTION_BYTES / 4;

  private final ClusterState state;
  private final TransactionBuilder tx;
  private final DesiredStack desired;
  private final Optional<Stack> existing;
  private final int sizeBefore;
  private final int changesBefore;
  private Metadata metaIfNew;

  /**
   * The cause of a change to a stack.
   *
   * @param eventReason the event reason
   * @param prefix the prefix of the event message and the revision summary
   */
  record Cause(EventReason eventReason, String prefix) {
    static final Cause APPLIED = new Cause(EventReason.STACK_APPLIED, "");
    static final Cause RESTORED =
        new Cause(EventReason.STACK_RESTORED, "restored after its removal; ");

    static Cause rolledBackTo(Stack.Revision earlier) {
      return new Cause(
          EventReason.STACK_ROLLED_BACK, "rolled back to revision " + earlier.number() + "; ");
    }
  }

  /**
   * The objects that make up a stack.
   *
   * @param services the service revision IDs, by service name
   */
  record StackContents(
      Map<String, Id> services,
      List<Stack.NetworkEntry> networks,
      List<Stack.PayloadEntry> secrets,
      List<Stack.PayloadEntry> configs) {}

  StackWriter(ClusterState state, TransactionBuilder tx, DesiredStack desired) {
    this.state = state;
    this.tx = tx;
    this.desired = desired;
    existing = state.stackByName(desired.name());
    sizeBefore = tx.size();
    changesBefore = tx.changes().size();
    metaIfNew = tx.newMetadata(Kind.STACK, desired.name(), Map.of());
  }

  /** Gives a restored stack its earlier ID, so that its apply set still owns it. */
  void reuseId(Id id) {
    metaIfNew = metaIfNew.withId(id);
  }

  /** Returns the stack's latest revision, or empty for a new stack. */
  Optional<Stack.Revision> before() {
    return existing.flatMap(Stack::current);
  }

  /**
   * Writes the stack if anything changed.
   *
   * @param parts the objects that the stack now consists of
   * @param pruned the objects that were removed from the stack
   * @param files the names of the applied files
   * @param expiry the renewed lifetime, or empty for a permanent stack
   */
  void write(
      StackContents parts,
      List<Stack.PrunedResource> pruned,
      List<String> files,
      Optional<StackExpiry> expiry,
      Cause cause) {
    Stack.Revision next = next(parts, files, cause);
    Stack stack =
        new Stack(
            existing.map(Stack::meta).orElse(metaIfNew),
            desired.manifest(),
            history(next),
            null,
            pruned(next, pruned),
            expiry.orElse(null),
            existing.filter(it -> !it.isRemoving()).map(Stack::source).orElse(""));
    if (existing.isEmpty()) {
      tx.create(stack);
    } else if (isUnchanged(stack)) {
      tx.reportUnchanged(existing.get());
    } else {
      tx.update(existing.get(), stack);
    }
    if (tx.size() > sizeBefore) {
      tx.event(
          stack,
          cause.eventReason(),
          cause.prefix()
              + summary()
              + expiry
                  .filter(it -> it.renewedAt().equals(Instant.EPOCH))
                  .map(it -> "; expires in " + it.ttlText())
                  .orElse(""));
    }
  }

  /** Writes a revision in which only the images of some services differ from the latest one. */
  void replaceServices(Map<String, Id> revisions) {
    Stack.Revision latest = before().orElseThrow();
    Map<String, Id> services = new HashMap<>(latest.services());
    services.replaceAll(revisions::getOrDefault);
    write(
        new StackContents(services, latest.networks(), latest.secrets(), latest.configs()),
        List.of(),
        latest.files(),
        existing.map(Stack::expiry),
        new Cause(EventReason.STACK_APPLIED, "image update; "));
  }

  private Stack.Revision next(StackContents parts, List<String> files, Cause cause) {
    ClusterHealth health = new ClusterHealth(state, tx.request().receivedAt());
    List<String> monitored = new ArrayList<>();
    List<String> alreadyDegraded = new ArrayList<>();
    for (Service service : unchangedServices(parts)) {
      String name = service.meta().name();
      if (health.of(service).is(HealthView.HEALTHY)) {
        monitored.add(name);
      } else if (health.of(service).is(HealthView.DEGRADED) || wasFailing(name)) {
        alreadyDegraded.add(name);
      }
    }
    return new Stack.Revision(
        before().map(Stack.Revision::number).orElse(0L) + 1,
        tx.request().receivedAt(),
        parts.services(),
        parts.networks(),
        parts.secrets(),
        parts.configs(),
        tx.request().requester(),
        files,
        Strings.truncate(cause.prefix() + details(parts), MAX_SUMMARY_LENGTH),
        "",
        monitored,
        alreadyDegraded,
        Stack.RevisionStatus.INITIAL);
  }

  /** Returns the services that keep their revision, sorted by name. */
  private List<Service> unchangedServices(StackContents parts) {
    Map<String, Id> applied = before().map(Stack.Revision::services).orElse(Map.of());
    return parts.services().keySet().stream()
        .filter(name -> Objects.equals(parts.services().get(name), applied.get(name)))
        .sorted()
        .flatMap(name -> state.serviceByName(name).stream())
        .toList();
  }

  /**
   * Returns whether a service that is starting is probably between two failures. Otherwise it
   * continues the rollout of the previous revision, and the next one waits for it.
   */
  private boolean wasFailing(String service) {
    return before()
        .filter(it -> it.status().outcome().isFailure() || it.alreadyDegraded().contains(service))
        .isPresent();
  }

  /**
   * Returns whether the stack is unchanged. Previously pruned objects that have since been deleted
   * do not count as a change.
   */
  private boolean isUnchanged(Stack stack) {
    return existing
        .filter(before -> before.withPruned(stack.pruned()).equals(stack))
        .filter(before -> before.pruned().containsAll(stack.pruned()))
        .filter(before -> tx.size() == sizeBefore)
        .isPresent();
  }

  private List<Stack.Revision> history(Stack.Revision next) {
    List<Stack.Revision> history =
        new ArrayList<>(existing.map(Stack::revisions).orElse(List.of()));
    if (!history.isEmpty() && history.getLast().hasSameResources(next)) {
      return history;
    }
    if (!history.isEmpty()) {
      Stack.Revision previous = history.removeLast();
      history.add(
          previous
              .withManifest(existing.orElseThrow().manifest())
              .withStatus(finalStatus(previous, next)));
    }
    history.add(next);
    return trimHistory(history);
  }

  /**
   * Evaluates a revision for the last time, because it can converge or fail just before it is
   * replaced, when the controller has not recorded that yet.
   */
  private Stack.RevisionStatus finalStatus(Stack.Revision previous, Stack.Revision next) {
    Stack.RevisionStatus status =
        RolloutProgress.statusOf(new ClusterHealth(state, tx.request().receivedAt()), previous);
    return status.outcome() == RolloutOutcome.PROGRESSING
        ? new Stack.RevisionStatus(
            RolloutOutcome.SUPERSEDED,
            "revision " + next.number() + " was applied before it converged",
            null)
        : status;
  }

  /**
   * Returns the newest revisions that fit within the history limits. The latest revision is always
   * included. The latest one that converged comes next, so that failed attempts do not push out the
   * rollback target.
   */
  private static List<Stack.Revision> trimHistory(List<Stack.Revision> history) {
    List<Stack.Revision> candidates = new ArrayList<>(history.reversed());
    List<Stack.Revision> kept = new ArrayList<>(List.of(candidates.removeFirst()));
    candidates.stream()
        .filter(Stack.Revision::hasConverged)
        .findFirst()
        .filter(target -> encodedBytes(target) + encodedBytes(kept.getFirst()) <= MAX_HISTORY_BYTES)
        .ifPresent(target -> {
          candidates.remove(target);
          candidates.addFirst(target);
        });
    long bytes = encodedBytes(kept.getFirst());
    for (Stack.Revision revision : candidates) {
      bytes += encodedBytes(revision);
      if (bytes > MAX_HISTORY_BYTES || kept.size() == Stack.MAX_REVISIONS) {
        break;
      }
      kept.add(revision);
    }
    kept.sort(Comparator.comparingLong(Stack.Revision::number));
    return kept;
  }

  private static long encodedBytes(Stack.Revision revision) {
    return ApiCodec.encode(revision).getBytes(StandardCharsets.UTF_8).length;
  }

  /**
   * Returns the objects that have been pruned by this or an earlier request but not yet deleted.
   */
  private List<Stack.PrunedResource> pruned(
      Stack.Revision next, List<Stack.PrunedResource> newlyPruned) {
    Set<Id> readded = next.payloads().map(Stack.PayloadEntry::object).collect(Collectors.toSet());
    Set<String> networks =
        next.networks().stream().map(Stack.NetworkEntry::name).collect(Collectors.toSet());
    return Stream.concat(
            existing.stream().flatMap(stack -> stack.pruned().stream()), newlyPruned.stream())
        .distinct()
        .filter(part -> !readded.contains(part.id()))
        .filter(part ->
            state
                .resource(part.kind(), part.id())
                .map(Resource::meta)
                .filter(meta -> part.kind() != Kind.NETWORK || !networks.contains(meta.name()))
                .isPresent())
        .toList();
  }

  private List<ObjectChange> changes() {
    return tx.changes().subList(changesBefore, tx.changes().size()).stream()
        .filter(ObjectChange::isChange)
        .filter(change -> change.kind() != Kind.STACK)
        .toList();
  }

  private String details(StackContents parts) {
    if (!changes().isEmpty()) {
      return changes().stream().map(ObjectChange::summary).collect(Collectors.joining("; "));
    }
    // An automatic rollback or a manual update has already made the requested changes.
    Map<String, Id> applied = before().map(Stack.Revision::services).orElse(Map.of());
    return parts.services().entrySet().stream()
        .filter(service -> !service.getValue().equals(applied.get(service.getKey())))
        .map(service -> "service " + service.getKey() + " already up to date")
        .collect(Collectors.joining("; "));
  }

  /**
   * Returns a summary of the changes, for example {@code services: 2 created, 1 updated; networks:
   * 1 created}.
   */
  private String summary() {
    Map<Kind, Map<ObjectChange.Action, Long>> counts = new EnumMap<>(Kind.class);
    changes()
        .forEach(change ->
            counts
                .computeIfAbsent(change.kind(), kind -> new EnumMap<>(ObjectChange.Action.class))
                .merge(change.action(), 1L, Long::sum));
    return counts.isEmpty()
        ? "applied; no services changed"
        : counts.entrySet().stream()
            .map(kind ->
                kind.getKey().displayName()
                    + "s: "
                    + kind.getValue().entrySet().stream()
                        .map(count -> count.getValue() + " " + count.getKey().displayName())
                        .collect(Collectors.joining(", ")))
            .collect(Collectors.joining("; "));
  }
}
