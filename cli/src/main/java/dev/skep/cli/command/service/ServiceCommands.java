package dev.skep.cli.command.service;

import dev.skep.api.wire.docker.ServiceResponse;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.AbandonVolumeOption;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.RebalanceCommand;
import dev.skep.cli.command.base.RemovalPrompt;
import dev.skep.cli.command.base.Suggestions;
import dev.skep.cli.command.list.InspectCommand;
import dev.skep.cli.command.logs.ServiceLogsCommand;
import dev.skep.cli.command.manifest.ProblemFormatter;
import dev.skep.cli.command.manifest.WaitOptions;
import dev.skep.cli.text.ServicePrettyPrinter;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep service} commands. */
@Command(name = "service", description = "Manage services")
public final class ServiceCommands extends CommandGroup {
  public ServiceCommands() {
    commands.put("create", ServiceCreateCommand::new);
    commands.put("update", ServiceUpdateCommand::new);
    commands.put("ls", Ls::new);
    commands.put("ps", Ps::new);
    commands.put("inspect", Inspect::new);
    commands.put("logs", ServiceLogsCommand::new);
    commands.put("scale", Scale::new);
    commands.put("restart", ServiceRestartCommand::new);
    commands.put("promote", Promote::new);
    commands.put("rollback", Rollback::new);
    commands.put("rebalance", Rebalance::new);
    commands.put("kill", Kill::new);
    commands.put("rm", Rm::new);
  }

  /**
   * Fetches a service or one of its subresources. Fails with Docker's error message if the service
   * does not exist.
   */
  static Tree fetch(DaemonClient daemon, String service, String subpath) {
    try {
      return daemon.get(DaemonClient.servicePath(service) + subpath);
    } catch (DaemonException e) {
      throw e.hasCode(ErrorResponse.NOT_FOUND)
          ? e.withMessage(
              "no such service: " + service + Suggestions.similarService(daemon, service))
          : e;
    }
  }

  @Command(name = "ls", aliases = "list", description = "List services")
  static final class Ls extends ServiceListCommand {
    @Override
    public Integer call() {
      return list("/services");
    }
  }

  @Command(
      name = "ps",
      description = "List the tasks of one or more services, with the reasons for their state")
  static final class Ps extends TaskListCommand {
    @Parameters(paramLabel = "SERVICE", arity = "1..*", description = "Service name or ID")
    private List<String> services = new ArrayList<>();

    @Override
    public Integer call() {
      return list(
          services,
          service -> withStaleHint(() -> fetch(daemon(), service, withFreshness("/tasks"))));
    }
  }

  @Command(name = "inspect", description = "Display detailed information on one or more services")
  static final class Inspect extends InspectCommand {
    @Override
    protected Tree fetch(String service) {
      return ServiceCommands.fetch(daemon(), service, "");
    }

    @Override
    protected Tree toSwarmJson(Tree detail) {
      return detail.at("swarm");
    }

    @Override
    protected Tree toTemplateData(Tree detail) {
      return ServiceResponse.withOmittedFields(RecordMapper.read(detail, ServiceView.Detail.class));
    }

    @Override
    protected String pretty(Tree detail) {
      return ServicePrettyPrinter.format(
          RecordMapper.read(detail, ServiceView.Detail.class), now());
    }
  }

  @Command(name = "scale", description = "Scale one or more services")
  static final class Scale extends ClientCommand {

    @Option(
        names = "--force",
        description =
            "Scale even if a volume gets a second writer, or a running service would violate a placement rule")
    private boolean force;

    @Mixin private AbandonVolumeOption abandon = new AbandonVolumeOption();

    @Mixin private ConvergeOptions convergeOptions = new ConvergeOptions();

    @Parameters(
        paramLabel = "SERVICE=REPLICAS",
        arity = "1..*",
        description = "Service name or ID and its new replica count")
    private List<String> specifiers = new ArrayList<>();

    @Override
    public Integer call() {
      DaemonClient daemon = daemon();
      List<WaitOptions.CommittedChange> scaled = new ArrayList<>();
      int code = forEachArgument(specifiers, specifier -> scaled.add(scale(daemon, specifier)));
      return Math.max(code, convergeOptions.awaitConvergence(this, scaled));
    }

    private WaitOptions.CommittedChange scale(DaemonClient daemon, String specifier) {
      int equals = specifier.lastIndexOf('=');
      if (equals <= 0) {
        throw CliException.usage(
            "invalid scale specifier '" + specifier + "': use SERVICE=REPLICAS, for example web=3");
      }
      String service = specifier.substring(0, equals);
      try {
        ServiceView.ScaleResponse scaled =
            daemon.post(
                abandon.addTo(
                    ForceOption.addTo(DaemonClient.servicePath(service) + "/scale", force)),
                new ServiceView.ScaleRequest(replicas(specifier.substring(equals + 1))),
                ServiceView.ScaleResponse.class);
        ProblemFormatter.printWarnings(scaled.warnings(), invocation().err());
        println(service + " scaled to " + scaled.replicas());
        return new WaitOptions.CommittedChange(scaled.id(), service, scaled.revision(), true);
      } catch (DaemonException e) {
        throw e.withMessage(service + ": " + e.getMessage());
      }
    }

    private static long replicas(String text) {
      try {
        long replicas = Long.parseLong(text);
        if (replicas >= 0) {
          return replicas;
        }
      } catch (NumberFormatException e) {
        // The error is reported below, with the same message as for a negative number.
      }
      throw CliException.usage("invalid replicas value '" + text + "': use a non-negative integer");
    }
  }

  @Command(
      name = "promote",
      description = "Promote the canary of a service and continue its update")
  static final class Promote extends ClientCommand {
    @Mixin private ConvergeOptions convergeOptions = new ConvergeOptions();

    @Parameters(paramLabel = "SERVICE", description = "Service name or ID")
    private String service = "";

    @Override
    public Integer call() {
      ChangeReport report =
          RecordMapper.read(
              daemon().post(DaemonClient.servicePath(service) + "/promote"), ChangeReport.class);
      println(service);
      return convergeOptions.awaitConvergence(
          this, List.of(WaitOptions.CommittedChange.of(service, report)));
    }
  }

  @Command(name = "rollback", description = "Revert a service to its previous configuration")
  static final class Rollback extends ClientCommand {

    @Option(
        names = "--force",
        description =
            "Roll back even if the service is left without an eligible node or its pushed image")
    private boolean force;

    @Mixin private AbandonVolumeOption abandon = new AbandonVolumeOption();

    @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();
    @Mixin private ConvergeOptions convergeOptions = new ConvergeOptions();

    @Parameters(paramLabel = "SERVICE", description = "Service name or ID")
    private String service = "";

    @Override
    public Integer call() {
      DaemonClient daemon = daemon();
      ChangeReport report =
          RecordMapper.read(
              daemon.post(
                  ignoreBudget.addTo(
                      abandon.addTo(
                          ForceOption.addTo(
                              DaemonClient.servicePath(service) + "/rollback", force)))),
              ChangeReport.class);
      ProblemFormatter.printWarnings(report, invocation().err());
      println(service);
      return convergeOptions.awaitConvergence(
          this, List.of(WaitOptions.CommittedChange.of(service, report)));
    }
  }

  @Command(name = "rebalance", description = "Spread the tasks of services evenly across the nodes")
  static final class Rebalance extends RebalanceCommand {
    @Parameters(paramLabel = "SERVICE", arity = "1..*", description = "Service name or ID")
    private List<String> services = new ArrayList<>();

    @Override
    public Integer call() {
      int code =
          forEachArgument(services, name -> start(DaemonClient.servicePath(name) + "/rebalance"));
      return Math.max(code, awaitOutcomes());
    }
  }

  @Command(name = "kill", description = "Kill the tasks of a service that are slow to stop")
  static final class Kill extends ClientCommand {
    @Parameters(
        paramLabel = "SERVICE",
        arity = "1..*",
        description = "Service name or ID, which can be that of a removed service")
    private List<String> services = new ArrayList<>();

    @Override
    public Integer call() {
      List<TaskView> stopping =
          daemon().list("/tasks?fresh=true", TaskView.class).stream()
              .filter(task ->
                  task.shouldStop() && List.of("starting", "running").contains(task.state()))
              .toList();
      List<String> tasks = new ArrayList<>();
      int exitCode = forEachArgument(services, service -> tasks.addAll(idsOf(service, stopping)));
      return Math.max(
          exitCode,
          forEachArgument(
              tasks, task -> println(daemon().post("/tasks/" + task + "/kill").at("name").text())));
    }

    private static List<String> idsOf(String service, List<TaskView> stopping) {
      List<String> ids =
          stopping.stream()
              .filter(task -> task.service().equals(service) || task.serviceId().equals(service))
              .map(TaskView::id)
              .toList();
      if (ids.isEmpty()) {
        throw CliException.failed(
            "no task of service %s is stopping; scale down or remove the service first, or find the name of a stopping 'skep run' task in 'skep status'"
                .formatted(service));
      }
      return ids;
    }
  }

  @Command(name = "rm", aliases = "remove", description = "Remove one or more services")
  static final class Rm extends ClientCommand {
    @Mixin private RemovalPrompt prompt = new RemovalPrompt();

    @Parameters(paramLabel = "SERVICE", arity = "1..*", description = "Service name or ID")
    private List<String> services = new ArrayList<>();

    @Override
    public Integer call() {
      return forEachArgument(services, this::remove);
    }

    private void remove(String service) {
      String path = DaemonClient.servicePath(service);
      prompt.confirmStack(
          this,
          "service " + service,
          () -> daemon().get(path, ServiceView.Detail.class).service().stack());
      ProblemFormatter.printWarnings(
          RecordMapper.read(daemon().delete(path), ChangeReport.class), invocation().err());
      println(service);
    }
  }
}
