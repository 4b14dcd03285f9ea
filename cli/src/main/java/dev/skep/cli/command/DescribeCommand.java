package dev.skep.cli.command;

import dev.skep.api.model.Cluster;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.PastFailureView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.OutputFormat;
import dev.skep.cli.command.list.KindArgument;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.list.ObjectReference;
import dev.skep.cli.text.DescribeFormatter;
import dev.skep.cli.text.FailureFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code skep describe}, which shows the details of an object together with its events.
 */
@Command(
    name = "describe",
    description = "Show details of an object, including its tasks, pending reasons and events")
final class DescribeCommand extends ClientCommand {
  @Mixin private OutputFormat outputFormat = new OutputFormat();

  @Option(
      names = "--stale",
      description = "Read this manager's local state, even if it cannot reach the other managers")
  private boolean stale;

  @Parameters(
      index = "0",
      paramLabel = "KIND",
      completionCandidates = KindArgument.Describable.class,
      description =
          "Kind of object, optional for a stack, service, node or task: ${COMPLETION-CANDIDATES}")
  private String kind = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "NAME",
      description = "Name, ID or unique ID prefix (omit for cluster and ingress)")
  private String name = "";

  @Override
  public Integer call() {
    KindArgument kinds = new KindArgument.Describable();
    ObjectReference target =
        name.isEmpty() && !KindArgument.isKind(kind)
            ? ObjectReference.resolve(kind, kinds, this::get)
            : new ObjectReference(kinds.parse(kind), name);
    name = target.name();
    Listing<?> listing =
        target.listing().equals(Listing.JOBS) ? Listing.SERVICES : target.listing();
    String singular = listing.kind();
    if (name.isEmpty() && !listing.isSingleton()) {
      throw CliException.usage("specify the name or ID of the " + singular);
    }
    String path = listing.path(name);
    Map<String, Tree> parts = new LinkedHashMap<>();
    parts.put("kind", Tree.of(singular));
    Tree object = get(path);
    parts.put("object", object);
    switch (singular) {
      case "service" -> {
        parts.put("tasks", get(path + "/tasks"));
        if (object.at("service").at("mode").text().equals(ServiceView.TRIGGERED_JOB)) {
          parts.put("job", get("/jobs/" + DaemonClient.encode(name)));
        }
        Tree autoscale = daemon().get(path + "/autoscale");
        if (autoscale.at("max").number() > 0) {
          parts.put("autoscale", autoscale);
        }
        List<Tree> volumes = volumesWithStandby(object);
        if (!volumes.isEmpty()) {
          parts.put("volumes", Tree.of(volumes));
        }
      }
      case "node" -> {
        parts.put("tasks", get("/tasks?node=" + DaemonClient.encode(name)));
        parts.put("disk", diskUsage(path));
      }
      case "stack" -> {
        parts.put("services", get(path + "/services"));
        parts.put("tasks", get(path + "/tasks"));
        parts.put("revisions", get(path + "/revisions"));
      }
      default -> {
        // Other kinds have no related objects.
      }
    }
    if (List.of("service", "task").contains(singular)) {
      placement(path).ifPresent(it -> parts.put("placement", it));
    }
    if (List.of("service", "stack", "task").contains(singular)) {
      List<DescribeFormatter.Failure> failures = failures(Tree.of(parts));
      parts.put("failures", RecordMapper.toTree(failures));
      if (!singular.equals("task")) {
        Stream<String> services =
            singular.equals("service")
                ? Stream.of(name)
                : failures.stream().map(failure -> failure.task().serviceId());
        parts.put("earlierFailures", RecordMapper.toTree(earlierFailures(services, failures)));
      }
    }
    String ref = name.isEmpty() ? Cluster.NAME : name;
    parts.put("events", get("/events?kind=" + singular + "&ref=" + DaemonClient.encode(ref)));
    Tree description = Tree.of(parts);
    print(outputFormat.render(description, () -> DescribeFormatter.format(description, now())));
    return ok();
  }

  /**
   * Fetches the cause of each service's most recent failure or pending health check, newest first.
   */
  private List<DescribeFormatter.Failure> failures(Tree description) {
    List<TaskView> tasks =
        description.at("tasks").isPresent()
            ? RecordMapper.readAll(description.at("tasks"), TaskView.class)
            : List.of(RecordMapper.read(description.at("object"), TaskView.class));
    Set<String> services = new HashSet<>();
    List<TaskView> failed = new ArrayList<>();
    for (TaskView task :
        tasks.stream().sorted(Comparator.comparing(TaskView::since).reversed()).toList()) {
      if ((List.of("failed", "rejected").contains(task.displayState()) || task.awaitsHealthCheck())
          && failed.size() < FailureFormatter.MAX_FAILURES
          && services.add(task.serviceId())) {
        failed.add(task);
      }
    }
    return fetchAll(
        failed.stream(), task -> new DescribeFormatter.Failure(task, daemon().failureOf(task)));
  }

  /** Fetches the past failures of services, except for those that are already shown. */
  private List<PastFailureView> earlierFailures(
      Stream<String> services, List<DescribeFormatter.Failure> shown) {
    return fetchAll(services, this::pastFailures).stream()
        .flatMap(List::stream)
        .filter(past -> shown.stream().noneMatch(it -> it.task().id().equals(past.task())))
        .toList();
  }

  private List<PastFailureView> pastFailures(String service) {
    return daemon()
        .list("/services/" + DaemonClient.encode(service) + "/failures", PastFailureView.class);
  }

  /** Sends requests concurrently, because each of them can wait for an unresponsive node. */
  static <T, R> List<R> fetchAll(Stream<T> items, Function<T, R> request) {
    List<CompletableFuture<R>> results =
        items
            .map(item ->
                CompletableFuture.supplyAsync(
                    () -> request.apply(item), run -> Thread.ofPlatform().daemon().start(run)))
            .toList();
    try {
      return results.stream().map(CompletableFuture::join).toList();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private List<Tree> volumesWithStandby(Tree service) {
    Tree container = service.at("swarm").at("Spec").at("TaskTemplate").at("ContainerSpec");
    if (container.at("Mounts").items().isEmpty()) {
      return List.of();
    }
    String serviceName = service.at("service").at("name").text();
    return get(Listing.VOLUMES.path()).items().stream()
        .filter(item -> {
          VolumeView volume = RecordMapper.read(item, VolumeView.class);
          return volume.standby() != null
              && volume.copies().stream().anyMatch(copy -> copy.services().contains(serviceName));
        })
        .toList();
  }

  /** Returns empty if the manager runs a release without this endpoint. */
  private Optional<Tree> placement(String path) {
    try {
      return Optional.of(get(path + "/placement"));
    } catch (DaemonException e) {
      if (e.hasCode(ErrorResponse.NO_SUCH_ROUTE)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private Tree diskUsage(String nodePath) {
    try {
      return daemon().get(nodePath + "/disk");
    } catch (DaemonException e) {
      return RecordMapper.toTree(DiskUsageView.unavailable(e.error().message()));
    }
  }

  private Tree get(String path) {
    return daemon().get(stale ? path : path + (path.contains("?") ? "&" : "?") + "fresh=true");
  }
}
