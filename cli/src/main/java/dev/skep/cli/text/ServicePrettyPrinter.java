package dev.skep.cli.text;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.ContainerSpec.LogDriver;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.wire.docker.ServiceResponse;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.manifests.values.GoDuration;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats a service for {@code service inspect --pretty}. */
public final class ServicePrettyPrinter {
  private static final int OPTION_WIDTH = 15;

  private final Instant now;
  private final LineBuilder out = new LineBuilder();

  private ServicePrettyPrinter(Instant now) {
    this.now = now;
  }

  /** Returns the formatted service, ending with a newline. */
  public static String format(ServiceView.Detail detail, Instant now) {
    ServicePrettyPrinter pretty = new ServicePrettyPrinter(now);
    pretty.service(detail, ServiceResponse.spec(detail));
    return pretty.out.text();
  }

  private void service(ServiceView.Detail detail, ServiceSpec spec) {
    ServiceView service = detail.service();
    TaskSpec task = spec.task();
    out.add("\nID:\t\t" + service.id());
    out.add("Name:\t\t" + service.name());
    out.addIf(!spec.labels().isEmpty(), "Labels:");
    spec.labels().forEach((key, value) -> out.add(" " + key + "=" + value));
    mode(spec.mode());
    out.addIf(!service.waitingOn().isEmpty(), "Waiting on:\t" + service.waitingOn());
    update(service.update());
    placement(task.placement());
    policy("UpdateConfig:", " Update order:      ", spec.update());
    policy("RollbackConfig:", " Rollback order:    ", spec.rollback());
    out.addIf(detail.releases() != null, "Releases:\t" + detail.releases());
    budget(detail.budget());
    out.addIf(detail.imageUpdates() != null, "Image Updates:\t" + detail.imageUpdates());
    out.addIf(
        !detail.stackDependencies().isEmpty(),
        "Stack Depends On:\t" + String.join(", ", detail.stackDependencies()));
    container(task.container());
    files(task.container());
    out.add("Resources:");
    amount(" Reservations:", task.resources().reservations());
    amount(" Limits:", task.resources().limits());
    out.addIf(
        !task.networks().isEmpty(),
        "Networks: "
            + task.networks().stream()
                .map(network -> network.network() + " ")
                .collect(Collectors.joining()));
    out.add("Endpoint Mode:\t" + toKebabCase(spec.endpoint().mode()));
    endpoint(detail);
    RouteFormatter.describe(detail.routes(), now, out);
    healthCheck(task.container().healthCheck());
    out.add("");
  }

  private void mode(Mode mode) {
    String title = "Service Mode:\t";
    switch (mode) {
      case Mode.Replicated replicated -> {
        out.add(title + "Replicated");
        out.add(" Replicas:\t" + replicated.replicas());
      }
      case Mode.Global _ -> out.add(title + "Global");
      case Mode.ReplicatedJob job -> {
        out.add(title + "Replicated Job");
        out.add(" Completions:\t" + job.totalCompletions());
        out.add(" Max Concurrent:\t" + job.maxConcurrent());
      }
      case Mode.GlobalJob _ -> out.add(title + "Global Job");
    }
  }

  private void budget(ServiceView.@Nullable Budget budget) {
    if (budget != null) {
      out.add("Disruption Budget:");
      out.addIf(!budget.group().isEmpty(), " Group:\t\t" + budget.group());
      out.add(
          " Max unavailable: "
              + budget.maxUnavailable()
              + (budget.explicit() ? "" : " (default for replicas with their own volumes)"));
      out.add(" Available:\t" + budget.available() + " of " + budget.members());
      budget.unavailable().forEach(member -> out.add(" Unavailable:\t" + member));
      out.addIf(budget.ignored(), " Ignored by:\tthe current update");
    }
  }

  private void update(ServiceView.@Nullable Update update) {
    if (update != null) {
      out.add("UpdateStatus:");
      out.add(" State:\t\t" + update.state());
      out.add(" Started:\t" + ago(update.startedAt()));
      if (update.completedAt() != null) {
        out.add(" Completed:\t" + ago(update.completedAt()));
      }
      out.add(" Message:\t" + update.message());
    }
  }

  /** Formats a relative time. Docker capitalizes it in this output. */
  private String ago(Instant instant) {
    return DockerFormat.capitalize(HumanDuration.since(instant, now));
  }

  private void placement(TaskSpec.Placement placement) {
    out.add("Placement:");
    List<String> constraints = placement.constraints();
    out.addIf(!constraints.isEmpty(), " Constraints:\t[" + String.join(" ", constraints) + "]");
    out.addIf(
        !placement.spread().isEmpty(),
        " Preferences:   ["
            + placement.spread().stream()
                .map(label -> "spread=" + label)
                .collect(Collectors.joining(" "))
            + "]");
    int maxReplicas = placement.maxReplicasPerNode();
    out.addIf(maxReplicas > 0, " Max Replicas Per Node:   " + maxReplicas);
    placement.require().forEach(it -> out.add(" Require:\t" + it));
    placement.prefer().forEach(it -> out.add(" Prefer:\t" + it.describe()));
    placement.affinity().forEach(it -> out.add(" With:\t\t" + it.describe()));
    placement.antiAffinity().forEach(it -> out.add(" Apart:\t\t" + it.describe()));
    out.addIf(!placement.dedicated().isEmpty(), " Dedicated:\t" + placement.dedicated());
  }

  private void policy(String title, String orderTitle, UpdatePolicy policy) {
    out.add(title);
    out.add(" Parallelism:\t" + policy.parallelism());
    out.addIf(!policy.delay().isZero(), " Delay:\t\t" + GoDuration.format(policy.delay()));
    out.add(" On failure:\t" + toKebabCase(policy.onFailure()));
    out.add(" Monitoring Period: " + GoDuration.format(policy.monitor()));
    out.add(
        " Max failure ratio: "
            + BigDecimal.valueOf(policy.maxFailureRatio()).stripTrailingZeros().toPlainString());
    out.add(orderTitle + toKebabCase(policy.order()));
  }

  private void container(ContainerSpec container) {
    out.add("ContainerSpec:");
    out.add(" Image:\t\t" + container.image());
    String command = String.join(" ", container.command());
    String commandLine = (command + " " + String.join(" ", container.args())).strip();
    out.addIf(!commandLine.isEmpty(), " Args:\t\t" + commandLine + " ");
    out.addIf(!container.env().isEmpty(), " Env:\t\t" + String.join(" ", container.env()) + " ");
    out.addIf(!container.workingDir().isEmpty(), " Dir:\t\t" + container.workingDir());
    out.add(" Init:\t\t" + Boolean.TRUE.equals(container.init()));
    out.addIf(!container.user().isEmpty(), " User: " + container.user());
  }

  private void files(ContainerSpec container) {
    out.addIf(!container.mounts().isEmpty(), "Mounts:");
    for (ContainerSpec.Mount mount : container.mounts()) {
      out.add(" Target:\t" + mount.target());
      out.add("  Source:\t" + mount.source());
      out.add("  ReadOnly:\t" + mount.readOnly());
      out.add("  Type:\t\t" + toKebabCase(mount.type()));
    }
    references("Configs:", container.configs());
    references("Secrets:", container.secrets());
    LogDriver log = container.log();
    if (log != null) {
      out.add("Log Driver:");
      out.add(" Name:\t\t" + log.name());
      out.addIf(!log.options().isEmpty(), " LogOpts:");
      log.options().forEach((key, value) -> out.add(option(key, value)));
      out.add("");
    }
  }

  private static String option(String key, String value) {
    return "  " + key + ":" + " ".repeat(Math.max(1, OPTION_WIDTH - key.length())) + value;
  }

  private void references(String title, List<FileReference> references) {
    out.addIf(!references.isEmpty(), title);
    for (FileReference reference : references) {
      out.add(" Target:\t" + reference.target());
      out.add("  Source:\t" + reference.name());
    }
  }

  private void amount(String title, TaskSpec.Amount amount) {
    long cpus = amount.nanoCpus();
    long memory = amount.memoryBytes();
    long pids = amount.pids();
    Map<String, Long> generic = amount.generic();
    out.addIf(!amount.equals(TaskSpec.Amount.zero()), title);
    out.addIf(cpus > 0, "  CPU:\t\t" + DockerFormat.cpus(cpus));
    out.addIf(memory > 0, "  Memory:\t" + DockerFormat.bytes(memory));
    out.addIf(pids > 0, "  PIDs:\t\t" + pids);
    generic.forEach((name, count) -> out.add("  " + name + ":\t\t" + count));
  }

  /** Adds the virtual IPs and ports, including values that were allocated automatically. */
  private void endpoint(ServiceView.Detail detail) {
    out.addIf(!detail.addresses().isEmpty(), "Virtual IPs:");
    detail
        .addresses()
        .forEach(virtual -> out.add(" " + virtual.network() + ":\t" + virtual.address()));
    out.addIf(!detail.service().ports().isEmpty(), "Ports:");
    detail
        .service()
        .ports()
        .forEach(port -> {
          out.add(" PublishedPort = " + port.published());
          out.add("  Protocol = " + port.protocol());
          out.add("  TargetPort = " + port.target());
          out.add("  PublishMode = " + port.mode());
          out.addIf(!port.hostIp().isEmpty(), "  HostIP = " + port.hostIp());
          out.addIf(port.preserveClientIp(), "  PreserveClientIP = true");
        });
  }

  private void healthCheck(@Nullable HealthCheck check) {
    if (check == null) {
      return;
    }
    out.add(" Healthcheck:");
    out.add("  Interval = " + formatDuration(check.interval()));
    out.add("  Retries = " + check.retries());
    out.add("  StartPeriod =\t" + formatDuration(check.startPeriod()));
    out.add("  Timeout =\t" + formatDuration(check.timeout()));
    out.addIf(!check.test().isEmpty(), "  Tests:");
    check.test().forEach(test -> out.add("\t Test = " + test));
  }

  private static String formatDuration(@Nullable Duration duration) {
    return GoDuration.format(duration == null ? Duration.ZERO : duration);
  }

  /**
   * Converts an enum constant to its user-facing form, for example {@code STOP_FIRST} to {@code
   * stop-first}.
   */
  private static String toKebabCase(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
