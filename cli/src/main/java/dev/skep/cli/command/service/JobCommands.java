package dev.skep.cli.command.service;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.JobView;
import dev.skep.api.wire.rest.JobView.RunView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.DetachOption;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.logs.JobLogsCommand;
import dev.skep.cli.progress.WaitStatus;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep job} commands. */
@Command(name = "job", description = "Manage scheduled and manual jobs")
public final class JobCommands extends CommandGroup {
  public JobCommands() {
    commands.put("cancel", Cancel::new);
    commands.put("history", History::new);
    commands.put("logs", JobLogsCommand::new);
    commands.put("ls", Ls::new);
    commands.put("resume", Resume::new);
    commands.put("run", Run::new);
    commands.put("suspend", Suspend::new);
  }

  @Command(name = "ls", aliases = "list", description = "List jobs with their next and last runs")
  static final class Ls extends ListCommand {
    @Option(names = "--stack", paramLabel = "STACK", description = "Only list a stack's jobs")
    private String stack = "";

    @Override
    public Integer call() {
      String path = Listing.JOBS.path() + "?stack=" + DaemonClient.encode(stack);
      return list(Listing.JOBS, path, _ -> true);
    }
  }

  @Command(name = "history", description = "List the runs of a job")
  static final class History extends ListCommand {
    @Parameters(paramLabel = "JOB", description = "Name of the job")
    private String name = "";

    @Override
    public Integer call() {
      print(Listing.JOB_RUNS, read(Listing.JOBS.path(name)).at("runs"));
      return ok();
    }
  }

  @Command(name = "run", description = "Start a run of a job now")
  static final class Run extends ClientCommand {

    @Parameters(paramLabel = "JOB", description = "Name of the job")
    private String name = "";

    @Mixin private DetachOption detach = new DetachOption();

    @Mixin private TimeoutOption timeout = new TimeoutOption(TimeoutOption.NONE);

    private String reported = "";

    @Override
    public Integer call() {
      RunView run =
          RecordMapper.read(daemon().post(Listing.JOBS.path(name) + "/run"), JobView.class)
              .runs()
              .getFirst();
      println("Requested " + label(run) + ".");
      if (detach.waits()) {
        timeout
            .waiter(invocation())
            .await(Waiter.continuation("The run", "skep job history " + name), _ -> check(run));
        println("Run " + run.number() + " succeeded.");
      }
      return ok();
    }

    private WaitStatus<RunView> check(RunView requested) {
      JobView job = clusterClient().get(Listing.JOBS.path(name) + "?fresh=true", JobView.class);
      RunView run =
          job.runs().stream()
              .filter(it -> it.number() == requested.number())
              .findFirst()
              .orElse(null);
      if (run == null) {
        return WaitStatus.failed(label(requested) + " is no longer in the history");
      }
      if (run.finishedAt() == null) {
        if (!run.message().isEmpty() && !run.message().equals(reported)) {
          reported = run.message();
          invocation().printNotice(reported);
        }
        return WaitStatus.pending(label(run) + " is " + run.state());
      }
      return run.state().equals("succeeded")
          ? WaitStatus.done(run)
          : WaitStatus.failed(
              "%s failed: %s; see 'skep job logs %s --run %d'"
                  .formatted(label(run), run.message(), name, run.number()));
    }

    private String label(RunView run) {
      return "run " + run.number() + " of job " + name;
    }
  }

  @Command(name = "cancel", description = "Stop the runs of jobs that are in progress")
  static final class Cancel extends ActionCommand {
    Cancel() {
      super("/cancel");
    }
  }

  @Command(name = "suspend", description = "Stop starting the scheduled runs of jobs")
  static final class Suspend extends ActionCommand {
    Suspend() {
      super("/suspend");
    }
  }

  @Command(name = "resume", description = "Resume the schedules of suspended jobs")
  static final class Resume extends ActionCommand {
    Resume() {
      super("/resume");
    }
  }

  abstract static class ActionCommand extends ClientCommand {
    @Parameters(paramLabel = "JOB", arity = "1..*", description = "Names of the jobs")
    private List<String> names = new ArrayList<>();

    private final String action;

    ActionCommand(String action) {
      this.action = action;
    }

    @Override
    public Integer call() {
      return forEachArgument(
          names,
          name -> {
            daemon().post(Listing.JOBS.path(name) + action);
            println(name);
          });
    }
  }
}
