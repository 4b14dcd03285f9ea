package dev.skep.simulation;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.store.CommitResult;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Formats commits and tasks for the trace. */
final class TraceFormatter {
  private TraceFormatter() {}

  /** Returns a short description of a task. */
  static String describe(Task task) {
    return task.id()
        + " ("
        + task.state().wireName()
        + ", desired "
        + task.desired().wireName()
        + (task.node() == null ? ", unassigned)" : " on " + task.node() + ")");
  }

  static void traceChanges(Trace trace, CommitResult committed) {
    String source = "r" + committed.revision();
    for (Change change : committed.changes()) {
      switch (change) {
        case Change.Created(Task task) ->
            trace.log(
                source,
                names ->
                    "new task " + names.of(task.id()) + ", desired " + task.desired().wireName());
        case Change.Created(ServiceRevision revision) ->
            trace.log(
                source, names -> "new " + name(names, revision) + describeRules(revision.spec()));
        case Change.Created(Resource resource) ->
            trace.log(source, names -> "new " + name(names, resource));
        case Change.Updated(Task before, Task after) -> traceChanges(trace, source, before, after);
        case Change.Updated(Node _, Node after) -> traceChanges(trace, source, after);
        case Change.Updated(Service before, Service after) ->
            trace.log(
                source,
                names ->
                    name(names, after)
                        + (after.isRemoving()
                            ? " is being removed"
                            : " has revision " + after.number() + describeUpdate(after)));
        case Change.Updated(Volume _, Volume after) ->
            trace.log(source, names -> "changed " + name(names, after) + describeBinding(after));
        case Change.Updated(Stack _, Stack after) ->
            trace.log(
                source,
                names ->
                    "changed "
                        + name(names, after)
                        + after.current().map(it -> ": " + it.status()).orElse(""));
        case Change.Updated(Resource before, Resource after) ->
            trace.log(source, names -> "changed " + name(names, after));
        case Change.Deleted(Resource deleted) ->
            trace.log(source, names -> "deleted " + name(names, deleted));
        case Change.WaitReasonChanged(var kind, var id, Reason reason) ->
            trace.log(
                source,
                names ->
                    names.of(id)
                        + (reason == null ? " is no longer waiting" : " is waiting: " + reason));
        case Change.EventRecorded(HistoryEntry(var event, _, _, _, _, _)) ->
            trace.log(source, event.source() + ": " + event.name() + " " + event.message());
        case Change.TermStarted(long term, var leader) ->
            trace.log(source, names -> "term " + term + " started with leader " + names.of(leader));
      }
    }
  }

  private static String name(TraceLabels names, Resource resource) {
    return resource.kind().displayName() + " " + names.of(resource.id());
  }

  private static void traceChanges(Trace trace, String source, Task before, Task after) {
    if (before.state() != after.state()) {
      trace.log(
          source,
          names ->
              names.of(after.id())
                  + ": "
                  + after.state().wireName()
                  + " on "
                  + names.of(after.node())
                  + (after.status().error().isEmpty() ? "" : ", " + after.status().error()));
    }
    if (before.state() == after.state() && before.isServing() != after.isServing()) {
      trace.log(
          source,
          names -> names.of(after.id()) + (after.isServing() ? ": serving" : ": not serving"));
    }
    if (before.desired() != after.desired()) {
      trace.log(source, names -> names.of(after.id()) + ": desired " + after.desired().wireName());
    }
  }

  private static void traceChanges(Trace trace, String source, Node after) {
    trace.log(
        source,
        names ->
            "node "
                + names.of(after.id())
                + ": "
                + after.availability().name().toLowerCase(java.util.Locale.ROOT)
                + " "
                + after.meta().labels()
                + " "
                + after.status().state().name().toLowerCase(java.util.Locale.ROOT)
                + " "
                + after.status().message());
  }

  private static String describeRules(ServiceSpec spec) {
    TaskSpec.Placement rules = spec.task().placement();
    return Stream.of(
            "mode " + spec.mode(),
            "order " + spec.update().order(),
            "constraints " + rules.constraints(),
            "require " + rules.require(),
            "dedicated [" + rules.dedicated() + "]",
            "with " + rules.affinity(),
            "apart " + rules.antiAffinity(),
            "budget " + Stream.ofNullable(spec.disruption()).toList())
        .filter(it -> !it.endsWith("[]"))
        .collect(Collectors.joining(", ", ": ", ""));
  }

  private static String describeBinding(Volume volume) {
    return (volume.node() == null
            ? ": unbound"
            : ": generation " + volume.generation() + " on " + volume.hostname())
        + (volume.stamped() ? ", stamped" : "")
        + (volume.missing() ? ", missing" : "")
        + (volume.newer() != null ? ", outdated" : "")
        + (volume.isBusy() ? ", " + volume.activity() : "");
  }

  private static String describeUpdate(Service service) {
    @Nullable UpdateStatus status = service.update();
    return status == null
        ? ""
        : ", "
            + status.state().name().toLowerCase(Locale.ROOT)
            + " since "
            + status.startedAt()
            + (status.revision().equals(service.revision()) ? "" : " for an earlier revision");
  }
}
