package dev.skep.server.ops.view;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Network;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Task;
import dev.skep.api.model.Token;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.store.CommitResult;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.WatchEntry;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts commits to watch entries. */
public final class WatchEntries {
  private WatchEntries() {}

  /** Returns one entry for each change in a commit, in order. */
  public static List<WatchEntry> of(CommitResult committed) {
    return of(committed, WatchFilter.ALL);
  }

  /** Returns one entry for each change in a commit that passes the filter, in order. */
  public static List<WatchEntry> of(CommitResult committed, WatchFilter filter) {
    return committed.changes().stream()
        .filter(change -> !isBookkeeping(change) && filter.accepts(committed.state(), change))
        .map(change ->
            filter.summary() && change.resource() instanceof Task task
                ? started(committed, task)
                : entry(committed, change))
        .toList();
  }

  private static WatchEntry started(CommitResult committed, Task task) {
    String summary = "running" + WatchSummaries.onNode(committed.state(), task.node());
    return changed(committed, "updated", task, summary, "");
  }

  /**
   * Returns whether a change only increments a token's version, records released addresses, or
   * advances a notification's delivery cursor or alerts, which is of no interest to watchers.
   */
  private static boolean isBookkeeping(Change change) {
    return change instanceof Change.Updated(Token _, _)
        || isCursorUpdate(change)
        || isRelease(change);
  }

  private static boolean isRelease(Change change) {
    return change instanceof Change.Updated(Network before, Network after)
        && before.status() != null
        && after.status() != null
        && !before.status().released().equals(after.status().released());
  }

  private static boolean isCursorUpdate(Change change) {
    return change instanceof Change.Updated(Notification before, Notification after)
        && after
            .withMeta(before.meta())
            .withLastSentEvent(before.lastSentEvent())
            .withAlertState(before.alertState())
            .equals(before)
        && after.meta().labels().equals(before.meta().labels());
  }

  private static WatchEntry entry(CommitResult committed, Change change) {
    ClusterState state = committed.state();
    return switch (change) {
      case Change.Created(Resource after) ->
          changed(committed, "created", after, WatchSummaries.created(state, after), "");
      case Change.Updated(Resource before, Resource after) ->
          changed(
              committed,
              "updated",
              after,
              WatchSummaries.updated(state, before, after),
              WatchSummaries.reason(before, after));
      case Change.Deleted(Resource before) -> changed(committed, "deleted", before, "", "");
      case Change.WaitReasonChanged waiting -> waiting(committed, waiting);
      case Change.EventRecorded(HistoryEntry recorded) -> of(recorded);
      case Change.TermStarted(long term, Id leader) ->
          entry(
              committed,
              "term",
              Kind.NODE,
              leader.toString(),
              ObjectViews.name(state, Kind.NODE, leader),
              "elected leader in term " + term,
              "");
    };
  }

  /** Returns the entry for an event and its repeats. */
  public static WatchEntry of(HistoryEntry entry) {
    Event event = entry.event();
    return new WatchEntry(
        event.revision(),
        event.at(),
        "event",
        event.kind().displayName(),
        event.object().toString(),
        event.name(),
        event.reason(),
        event.message(),
        event.source(),
        entry.firstAt(),
        entry.count(),
        event.isWarning(),
        event.category().wireName(),
        event.actor(),
        ReasonView.ofNullable(event.detail()));
  }

  private static WatchEntry waiting(CommitResult committed, Change.WaitReasonChanged change) {
    ClusterState state = committed.state();
    String id = change.id().toString();
    @Nullable ReasonView reason = ReasonView.ofNullable(change.reason());
    return new WatchEntry(
        committed.revision().value(),
        committed.at(),
        "waiting",
        change.kind().displayName(),
        id,
        state.resource(change.kind(), change.id()).map(found -> name(state, found)).orElse(id),
        reason == null ? "no longer waiting" : "",
        reason == null ? "" : reason.message(),
        "",
        null,
        1,
        false,
        "",
        "",
        reason);
  }

  private static WatchEntry changed(
      CommitResult committed, String op, Resource resource, String summary, String reason) {
    return entry(
        committed,
        op,
        resource.kind(),
        resource.id().toString(),
        name(committed.state(), resource),
        summary,
        reason);
  }

  private static WatchEntry entry(
      CommitResult committed,
      String op,
      Kind kind,
      String id,
      String name,
      String summary,
      String reason) {
    return new WatchEntry(
        committed.revision().value(),
        committed.at(),
        op,
        kind.displayName(),
        id,
        name,
        summary,
        reason,
        "",
        null,
        1,
        false,
        "",
        "",
        null);
  }

  private static String name(ClusterState state, Resource resource) {
    if (resource instanceof Task task) {
      return TaskViews.name(state, task);
    }
    return Optional.of(resource.meta().name())
        .filter(name -> !name.isEmpty())
        .orElse(resource.id().toString());
  }
}
