package dev.skep.cli.command.service;

import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.list.Filters;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import picocli.CommandLine.Option;

/** Base class for commands that list the tasks of one or more objects in a single table. */
public abstract class TaskListCommand extends ListCommand {
  @Option(names = "--no-trunc", description = "Do not truncate IDs, images and errors")
  private boolean noTrunc;

  @Option(names = "--no-resolve", description = "Do not map IDs to names")
  private boolean noResolve;

  @Option(
      names = {"-f", "--filter"},
      paramLabel = "KEY=VALUE",
      description = "Filter by id, name, service, node or desired-state (can be repeated)")
  private List<String> filters = new ArrayList<>();

  /**
   * Lists the tasks of the given objects, and prints an error for each object that does not exist.
   */
  protected int list(List<String> objects, Function<String, Tree> fetchTasks) {
    ListFilters filter = Filters.parse(filters, "id", "name", "service", "node", "desired-state");
    List<Tree> found = new ArrayList<>();
    int code = forEachArgument(objects, object -> found.add(fetchTasks.apply(object)));
    if (noTrunc) {
      disableTruncation();
    }
    if (!found.isEmpty()) {
      print(
          Listing.TASKS,
          Tree.of(
              found.stream()
                  .flatMap(list -> list.items().stream())
                  .filter(task -> matches(filter, task))
                  .map(this::applyNoResolve)
                  .distinct()
                  .toList()));
    }
    return code;
  }

  private static boolean matches(ListFilters filter, Tree task) {
    String node = task.at("node").text();
    String nodeId = task.at("nodeId").text();
    return filter.matchesPrefix("id", task.at("id").text())
        && filter.matchesPrefix("name", task.at("name").text())
        && filter.matches("desired-state", task.at("desired").text()::equalsIgnoreCase)
        && filter.matches(
            "service",
            text ->
                text.equals(task.at("service").text())
                    || !text.isEmpty() && task.at("serviceId").text().startsWith(text))
        && filter.matches(
            "node", text -> text.equals(node) || !text.isEmpty() && nodeId.startsWith(text));
  }

  /** Replaces the service and node names in a task with IDs if {@code --no-resolve} is set. */
  private Tree applyNoResolve(Tree task) {
    if (!noResolve) {
      return task;
    }
    Map<String, Tree> fields = new LinkedHashMap<>(task.fields());
    String name = task.at("name").text();
    String slot = name.substring(name.indexOf('.') + 1);
    fields.put("name", Tree.of(task.at("serviceId").text() + "." + slot));
    fields.put("node", task.at("nodeId"));
    return Tree.of(fields);
  }
}
