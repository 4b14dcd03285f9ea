package dev.skep.server.ops.view;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.ViewChange;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.HealthChanges;
import dev.skep.controllers.health.TaskCounts;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts object changes to incremental updates for clients that cache API views. Tasks change
 * most often, so their updates contain only the changed fields. Health conditions and the task
 * counts of services are sent whenever they may have changed. Other counts are refreshed only when
 * the view's own object changes.
 */
public final class ViewChanges {
  private final ClusterHealth health;
  private final TaskViews tasks;

  private ViewChanges(ClusterHealth health) {
    this.health = health;
    this.tasks = new TaskViews(health.state());
  }

  /**
   * Returns the view changes for nodes, services, stacks and tasks, in order.
   *
   * @param health the state and conditions after the changes
   * @param previous the time at which the client's conditions were evaluated
   * @param changes the changes; an update whose old and new values are equal is sent as the full
   *     object
   */
  public static List<ViewChange> of(ClusterHealth health, Instant previous, List<Change> changes) {
    ViewChanges views = new ViewChanges(health);
    Stream<ViewChange> conditions =
        HealthChanges.of(health, changes, previous).stream()
            .map(entry -> views.status(entry.getKey(), entry.getValue()));
    return Stream.concat(changes.stream().flatMap(change -> views.of(change).stream()), conditions)
        .toList();
  }

  /** Returns the fields that can change while the object itself does not. */
  private ViewChange status(Resource object, HealthView condition) {
    Map<Object, Object> status = new LinkedHashMap<>(Map.of("health", fields(condition)));
    if (object instanceof Service service) {
      status.putAll(fields(TaskCounts.of(health.state(), service)));
    }
    return change("updated", object, status);
  }

  private Optional<ViewChange> of(Change change) {
    return switch (change) {
      case Change.Created(Stack after) when after.isRemoving() ->
          Optional.of(change("deleted", after, Map.of()));
      case Change.Created(Resource after) ->
          view(after).map(view -> change("created", after, view));
      case Change.Updated(Service before, Service after) ->
          // Send the full view, because the previous revision may have been deleted.
          view(after).map(view -> change("updated", after, view));
      case Change.Updated(Resource _, Stack after) when after.isRemoving() ->
          Optional.of(change("deleted", after, Map.of()));
      case Change.Updated(Resource before, Resource after) ->
          view(after)
              .map(view -> {
                if (!after.equals(before)) {
                  view.entrySet().removeAll(view(before).orElse(Map.of()).entrySet());
                }
                return change("updated", after, view);
              });
      case Change.Deleted(Resource before) ->
          isShown(before.kind())
              ? Optional.of(change("deleted", before, Map.of()))
              : Optional.empty();
      case Change.WaitReasonChanged(Kind kind, var id, Reason reason) when isShown(kind) ->
          Optional.of(
              new ViewChange("updated", kind.displayName(), id.toString(), waitFields(reason)));
      case Change.WaitReasonChanged _, Change.EventRecorded _, Change.TermStarted _ ->
          Optional.empty();
    };
  }

  private static Tree waitFields(@Nullable Reason reason) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("waitingOn", reason == null ? "" : reason.message());
    fields.put("waitReason", ReasonView.ofNullable(reason));
    return tree(fields);
  }

  private static boolean isShown(Kind kind) {
    return switch (kind) {
      case NODE, SERVICE, STACK, TASK -> true;
      default -> false;
    };
  }

  private static ViewChange change(String op, Resource object, Map<?, ?> fields) {
    return new ViewChange(op, object.kind().displayName(), object.id().toString(), tree(fields));
  }

  private static Tree tree(Map<?, ?> fields) {
    return JsonReader.read(ApiCodec.encode(fields));
  }

  private Optional<Map<?, ?>> view(Resource object) {
    return switch (object) {
      case Task task -> Optional.of(fields(tasks.of(task)));
      case Node node ->
          Optional.of(fields(NodeViews.of(health, node, Optional.empty(), List.of())));
      case Service service ->
          Optional.of(fields(ServiceViews.of(health, service, _ -> Optional.empty())));
      case Stack stack -> Optional.of(fields(StackViews.of(health, stack)));
      default -> Optional.empty();
    };
  }

  private static Map<?, ?> fields(Record view) {
    return (Map<?, ?>) ApiCodec.toTree(view);
  }
}
