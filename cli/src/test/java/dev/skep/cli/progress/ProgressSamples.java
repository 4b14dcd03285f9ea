package dev.skep.cli.progress;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.TaskView;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Builds the responses that a daemon sends about the progress of a service. */
final class ProgressSamples {
  private ProgressSamples() {}

  /** Returns a service with one slot, whose monitoring period is five seconds. */
  static ProgressView service(String name, String state, String taskState, String detail) {
    boolean done = state.equals(ProgressView.DONE);
    String message = "1/1 is " + taskState + (detail.isEmpty() ? "" : ": " + detail);
    return new ProgressView(
        name,
        name,
        false,
        state,
        done ? "" : message,
        null,
        done ? 1 : 0,
        1,
        !state.equals(ProgressView.STARTING),
        false,
        5_000,
        "",
        "",
        "",
        "",
        List.of(new ProgressView.Slot("1/1", taskState, detail)),
        List.of());
  }

  /** Returns a copy with different values for some components. */
  static ProgressView with(ProgressView view, Map<String, Object> components) {
    Map<String, Tree> fields = new LinkedHashMap<>(RecordMapper.write(view).fields());
    components.forEach((name, value) -> fields.put(name, RecordMapper.toTree(value)));
    return RecordMapper.read(Tree.of(fields), ProgressView.class);
  }

  /** Returns a task that has only the given components. */
  static TaskView task(Map<String, Object> components) {
    return RecordMapper.read(RecordMapper.toTree(components), TaskView.class);
  }
}
