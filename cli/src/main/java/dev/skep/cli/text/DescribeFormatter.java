package dev.skep.cli.text;

import dev.skep.api.value.Strings;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ApplySetView;
import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.FloatingAddressView;
import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.IngressView;
import dev.skep.api.wire.rest.JobView;
import dev.skep.api.wire.rest.NetworkView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.PastFailureView;
import dev.skep.api.wire.rest.PlacementView;
import dev.skep.api.wire.rest.PolicyView;
import dev.skep.api.wire.rest.QuotaView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.StackView;
import dev.skep.api.wire.rest.TaskFailureView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.manifests.yaml.YamlWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats the output of {@code skep describe}: an object's details, its pending reasons and its
 * events.
 */
public final class DescribeFormatter {
  /** Maximum number of listed events, so that the events of a week do not hide the status. */
  private static final int MAX_EVENTS = 200;

  /** The fields of a view that are not specific to its kind. */
  private static final Set<String> COMMON_FIELDS =
      Set.of("id", "name", "labels", "spec", "health", "version", "createdAt", "updatedAt");

  private final Tree description;

  /** The description without escaping, for the parts that are printed as indented blocks. */
  private final Tree original;

  private final Instant now;
  private final LineBuilder out = new LineBuilder();

  /** An element of a description's {@code failures}: a failed task and the cause. */
  public record Failure(TaskView task, TaskFailureView cause) {}

  private DescribeFormatter(Tree description, Instant now) {
    this.description = description.escaped();
    this.original = description;
    this.now = now;
  }

  /**
   * Returns the formatted description.
   *
   * @param description the object and its related objects, as printed by {@code describe -o json}
   */
  public static String format(Tree description, Instant now) {
    return new DescribeFormatter(description, now).render();
  }

  private String render() {
    Tree object = description.at("object");
    switch (description.at("kind").text()) {
      case "service" ->
          out.add(
              ServicePrettyPrinter.format(RecordMapper.read(object, ServiceView.Detail.class), now)
                  .strip());
      case "node" ->
          out.add(
              NodePrettyPrinter.format(RecordMapper.read(object, NodeView.Detail.class)).strip());
      case "stack" -> stack(RecordMapper.read(object.at("stack"), StackView.class));
      case "task" -> task(RecordMapper.read(object, TaskView.class));
      case "network" ->
          out.add(NetworkFormatter.pretty(RecordMapper.read(object, NetworkView.class)).strip());
      case "policy" -> policy(RecordMapper.read(object, PolicyView.class));

      case "gitsource" -> {
        manifest(object);
        GitSourceFormatter.describeStatus(RecordMapper.read(object, GitSourceView.class), now, out);
      }
      case "backup" -> {
        manifest(object);
        BackupFormatter.describeStatus(RecordMapper.read(object, BackupView.class), now, out);
      }
      case "floatingaddress" -> {
        manifest(object);
        FloatingAddressFormatter.describeNodes(
            RecordMapper.read(object, FloatingAddressView.class), out);
      }
      case "ingress" ->
          IngressFormatter.describe(RecordMapper.read(object, IngressView.class), out);
      case "volume" ->
          out.add(VolumeFormatter.pretty(RecordMapper.read(object, VolumeView.class), now).strip());
      case "set" -> set(RecordMapper.read(object, ApplySetView.class));
      case "cluster" -> cluster(RecordMapper.read(object, ClusterView.class));
      case "secret" -> out.add(PayloadFormatter.pretty(object, true).strip());
      case "config" -> out.add(PayloadFormatter.describeConfig(object).strip());
      default -> {
        manifest(object);
        status(object);
      }
    }
    health(object.at(description.at("kind").text()).at("health"));
    if (description.at("kind").text().equals("stack")) {
      QuotaTable.describe(RecordMapper.readAll(object.at("usage"), QuotaView.class), out);
    }
    if (description.at("autoscale").isPresent()) {
      autoscale(RecordMapper.read(description.at("autoscale"), AutoscaleView.class));
    }
    if (description.at("volumes").isPresent()) {
      List<VolumeView> volumes = RecordMapper.readAll(description.at("volumes"), VolumeView.class);
      out.add(StandbyFormatter.describe(volumes, now).stripTrailing());
    }
    if (description.at("job").isPresent()) {
      JobView job = RecordMapper.read(description.at("job"), JobView.class);
      out.add("\nJob:");
      out.add(JobTables.jobs(List.of(job), now).toString().stripTrailing());
    }
    if (description.at("disk").isPresent()) {
      disks(RecordMapper.read(description.at("disk"), DiskUsageView.class));
    }
    services(RecordMapper.readAll(description.at("services"), ServiceView.class));
    tasks(RecordMapper.readAll(description.at("tasks"), TaskView.class));
    if (description.at("placement").isPresent()) {
      placement(RecordMapper.read(description.at("placement"), PlacementView.class));
    }
    for (Failure failure : RecordMapper.readAll(original.at("failures"), Failure.class)) {
      String title = failure.task().awaitsHealthCheck() ? "Pending health check" : "Last failure";
      out.add("\n" + title + " (" + HumanDuration.since(failure.task().since(), now) + "):");
      out.add(FailureFormatter.format(failure.task(), failure.cause()).indent(1).stripTrailing());
    }
    for (PastFailureView failure :
        RecordMapper.readAll(original.at("earlierFailures"), PastFailureView.class)) {
      out.add("\nEarlier failure (" + HumanDuration.since(failure.at(), now) + "):");
      out.add(FailureFormatter.format(failure).indent(1).stripTrailing());
    }
    if (description.at("revisions").isPresent()) {
      out.add("\nRevisions:");
      List<StackView.Revision> revisions =
          RecordMapper.readAll(description.at("revisions"), StackView.Revision.class);
      out.add(HistoryTable.of(revisions, now, false).toString().stripTrailing());
    }
    events(RecordMapper.readAll(description.at("events"), WatchEntry.class));
    return out.text();
  }

  private void placement(PlacementView placement) {
    if (placement.nodes().size() == 1 && placement.nodes().getFirst().rejection() == null) {
      return;
    }
    out.add("\nNodes for the next task of " + placement.task() + ":");
    out.addIf(
        !placement.volume().isEmpty(),
        " Volume " + placement.volume() + " keeps the task on its current node.");
    out.addIf(
        !placement.hostPath().isEmpty(),
        " The bind mount of " + placement.hostPath() + " keeps the task on its current node.");
    TextTable table = TextTable.of("NODE", "RANK", "SCORE", "OTHER REPLICAS", "DETAILS");
    for (PlacementView.Candidate node : placement.nodes()) {
      table.addRow(
          node.node() + (node.current() ? " (current)" : ""),
          node.rejection() == null ? String.valueOf(node.rank()) : "-",
          String.valueOf(node.score()),
          String.valueOf(node.tasks()),
          node.rejection() == null ? String.join("; ", node.notes()) : node.rejection().message());
    }
    out.add(table.toString().stripTrailing());
    out.addIf(placement.omittedNodes() > 0, "and " + placement.omittedNodes() + " more");
  }

  private void disks(DiskUsageView usage) {
    if (usage.disks().isEmpty() && usage.error().isEmpty()) {
      return;
    }
    out.add("\nDisks:");
    for (DiskUsageView.Disk disk : usage.disks()) {
      out.add(
          " %s: %d%% of space and %d%% of inodes used, %s free"
              .formatted(
                  disk.holds(),
                  disk.usedPercent(),
                  disk.inodesPercent(),
                  DockerFormat.bytes(disk.freeBytes())));
    }
    out.addIf(!usage.error().isEmpty(), " " + usage.error());
    if (!usage.largest().isEmpty()) {
      out.add(
          usage.totals().stream()
              .map(total -> total.kind() + " " + DockerFormat.bytes(total.bytes()))
              .collect(Collectors.joining(", ", " Total by kind: ", "")));
      boolean counted = usage.largest().stream().anyMatch(item -> item.inodes() > 0);
      TextTable table = TextTable.of("KIND", "NAME", "SIZE", "KEPT BECAUSE");
      if (counted) {
        table = TextTable.of("KIND", "NAME", "SIZE", "INODES", "KEPT BECAUSE");
      }
      for (DiskUsageView.Item item : usage.largest()) {
        String size = DockerFormat.bytes(item.bytes());
        if (counted) {
          String inodes = item.inodes() > 0 ? String.valueOf(item.inodes()) : "";
          table.addRow(item.kind(), item.name(), size, inodes, item.keptBecause());
        } else {
          table.addRow(item.kind(), item.name(), size, item.keptBecause());
        }
      }
      out.add(table.toString().stripTrailing());
    }
  }

  private void health(Tree health) {
    if (health.isPresent()) {
      out.add(
          "Health:\t\t"
              + HealthFormatter.describe(RecordMapper.read(health, HealthView.class), now));
    }
  }

  private void autoscale(AutoscaleView status) {
    out.add("Autoscale:\t" + status.min() + " to " + status.max() + " replicas");
    out.addIf(!status.load().isEmpty(), " Load:\t\t" + status.load());
    out.add(" Decision:\t" + status.message());
  }

  private void stack(StackView stack) {
    out.add("Name:\t\t" + stack.name());
    out.add("ID:\t\t" + stack.id());
    out.add("Revision:\t" + stack.revision());
    out.add("Applied:\t" + HumanDuration.since(stack.appliedAt(), now));
    out.add("Created:\t" + HumanDuration.since(stack.createdAt(), now));
    if (stack.expiresAt() != null) {
      out.add(
          "Expires:\t%s (%s), with the volumes that it created"
              .formatted(
                  stack.expiresAt().truncatedTo(ChronoUnit.SECONDS),
                  HumanDuration.format(Duration.between(now, stack.expiresAt()))));
    }
  }

  private void policy(PolicyView policy) {
    Tree spec = policy.spec();
    out.add("Name:\t\t" + policy.name());
    out.add("ID:\t\t" + policy.id());
    out.add("Enforce:\t" + spec.at("enforce").text());
    out.addIf(
        spec.at("appliesTo").isPresent(),
        "Applies to:\t" + ObjectTables.labels(spec.at("appliesTo").stringMap()));
    out.add("Message:\t" + spec.at("message").text());
    out.add("Created:\t" + HumanDuration.since(policy.createdAt(), now));
    out.add("\nSchema:");
    out.add(
        YamlWriter.write(original.at("object").at("spec").at("schema")).indent(2).stripTrailing());
    if (policy.violations().isEmpty()) {
      out.add("\nViolations: none");
    } else {
      out.add("\nViolations:");
      TextTable table = TextTable.of("SERVICE", "PATH", "PROBLEM");
      policy
          .violations()
          .forEach(violation ->
              table.addRow(violation.service(), violation.path(), violation.problem()));
      out.add(table.toString().stripTrailing());
    }
  }

  /** Adds the fields that the view of any manifest kind has. */
  private void manifest(Tree object) {
    out.add("Name:\t\t" + object.at("name").text());
    out.add("ID:\t\t" + object.at("id").text());
    out.addLabels("Labels:", object.at("labels").stringMap());
    out.add("Created:\t" + HumanDuration.since(Instant.parse(object.at("createdAt").text()), now));
    health(object.at("health"));
    out.add("\nSpec:");
    out.add(YamlWriter.write(original.at("object").at("spec")).indent(2).stripTrailing());
  }

  /** Adds the remaining fields of a view that are not empty. */
  private void status(Tree object) {
    Map<String, Tree> fields = new LinkedHashMap<>(object.fields());
    fields.keySet().removeAll(COMMON_FIELDS);
    fields.values().removeIf(value -> !value.isPresent());
    if (!fields.isEmpty()) {
      out.add("\nStatus:");
      out.add(YamlWriter.write(Tree.of(fields)).indent(2).stripTrailing());
    }
  }

  private void set(ApplySetView set) {
    out.add("Name:\t\t" + set.name());
    out.add("Applied:\t" + HumanDuration.since(set.updatedAt(), now));
    out.add("Created:\t" + HumanDuration.since(set.createdAt(), now));
    out.add("\nObjects:");
    TextTable table = TextTable.of("KIND", "NAME", "FIELDS");
    for (ApplySetView.Member member : set.members()) {
      String fields = member.fields().isEmpty() ? "all" : String.join(", ", member.fields());
      table.addRow(
          member.kind(),
          member.name(),
          member.pendingDeletion() ? "pending deletion (still in use)" : fields);
    }
    out.add(table.toString().stripTrailing());
  }

  private void cluster(ClusterView cluster) {
    out.add("Name:\t\t" + cluster.name());
    out.add("ID:\t\t" + cluster.id());
    out.addLabels("Labels:", cluster.labels());
    out.add(
        "Heartbeat:\tevery %s (node is down after %s missed)"
            .formatted(cluster.heartbeatPeriod(), cluster.missedHeartbeats()));
    out.add("Task history:\t" + cluster.taskHistoryLimit());
    out.add("Drain timeout:\t" + cluster.drainTimeout());
    out.add("Log limit:\t" + cluster.spec().at("logLimit").text());
    String dashboardPort = cluster.spec().at("dashboard").at("port").text();
    out.add("Dashboard:\t" + (dashboardPort.isEmpty() ? "off" : "port " + dashboardPort));
    out.add("Auto rebalance:\t" + (cluster.autoRebalance() ? "on" : "off"));
    out.add(
        "Address pool:\t"
            + String.join(", ", cluster.addressPools())
            + ", subnet size /"
            + cluster.subnetSize());
    out.add("Data path port:\t" + cluster.dataPathPort());
    out.add("Encryption port:\t" + cluster.encryptionPort());
    out.add("Encryption:\t" + (cluster.encryptNetworks() ? "all networks" : "per network"));
    out.add("Cert expiry:\t" + cluster.certificateExpiry());
    out.add("Created:\t" + HumanDuration.since(cluster.createdAt(), now));
    QuotaTable.describe(Stream.ofNullable(cluster.usage()).toList(), out);
  }

  private void task(TaskView task) {
    out.add("Name:\t\t" + task.name());
    out.add("ID:\t\t" + task.id());
    out.add("Service:\t" + task.service());
    out.addIf(!task.node().isEmpty(), "Node:\t\t" + task.node());
    out.add("Image:\t\t" + task.image());
    out.add("Desired state:\t" + DockerFormat.capitalize(task.desired()));
    out.add("Current state:\t" + TaskTable.currentState(task, now));
    out.addIf(!task.message().isEmpty(), "Message:\t" + task.message());
    out.addIf(!task.error().isEmpty(), "Error:\t\t" + task.error());
    out.addIf(!task.waitingOn().isEmpty(), "Waiting on:\t" + task.waitingOn());
    out.addIf(!task.containerId().isEmpty(), "Container:\t" + task.containerId());
    out.addIf(task.exitCode() != 0, "Exit code:\t" + task.exitCode());
    out.addIf(!task.ports().isEmpty(), "Ports:\t\t" + PortsFormatter.formatTaskPorts(task.ports()));
    out.add("Up to date:\t" + (task.upToDate() ? "yes" : "no"));
    out.add("Created:\t" + HumanDuration.since(task.createdAt(), now));
  }

  private void services(List<ServiceView> services) {
    if (!services.isEmpty()) {
      out.add("\nServices:");
      out.add(ServiceTable.of(services, false).toString().stripTrailing());
    }
  }

  private void tasks(List<TaskView> tasks) {
    if (!description.at("tasks").isPresent()) {
      return;
    }
    out.add("\nTasks:");
    out.add(TaskTable.of(tasks, now, false).toString().stripTrailing());
    Map<String, String> reasons = new LinkedHashMap<>();
    for (ServiceView service :
        RecordMapper.readAll(description.at("services"), ServiceView.class)) {
      addWaitReason(reasons, service.waitingOn(), service.name());
    }
    for (TaskView task : TaskTable.sorted(tasks)) {
      addWaitReason(reasons, task.waitingOn(), task.name());
    }
    out.addIf(!reasons.isEmpty(), "\nWaiting:");
    reasons.forEach((reason, names) -> out.add(" " + names + ": " + reason));
  }

  /**
   * Records why a task or service is waiting. Names are grouped by reason, so that a shared reason
   * is printed only once.
   */
  private static void addWaitReason(Map<String, String> reasons, String reason, String name) {
    if (!reason.isEmpty()) {
      reasons.merge(reason, name, (names, another) -> names + ", " + another);
    }
  }

  private void events(List<WatchEntry> events) {
    out.add("\nEvents:" + (events.isEmpty() ? " none" : ""));
    int omitted = Math.max(0, events.size() - MAX_EVENTS);
    if (omitted > 0) {
      out.add(
          "(%s omitted; run 'skep events' to see all)"
              .formatted(Strings.pluralize(omitted, "earlier event")));
    }
    if (!events.isEmpty()) {
      TextTable table = TextTable.of("TIME", "TYPE", "OBJECT", "REASON", "SOURCE", "MESSAGE");
      for (WatchEntry event : events.subList(omitted, events.size())) {
        table.addRow(
            HumanDuration.since(event.at(), now),
            event.warning() ? "Warning" : "Normal",
            event.kind() + " " + event.name(),
            WatchFormatter.summaryWithCount(event),
            event.source(),
            Strings.oneLine(event.reason()));
      }
      out.add(table.toString().stripTrailing());
    }
  }
}
