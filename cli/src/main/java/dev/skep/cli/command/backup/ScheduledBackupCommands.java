package dev.skep.cli.command.backup;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.JobView.RunView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.DetachOption;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.progress.WaitStatus;
import dev.skep.cli.text.BackupFormatter;
import dev.skep.cli.text.DockerFormat;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep backup} commands for {@code Backup} manifests. */
final class ScheduledBackupCommands {
  private ScheduledBackupCommands() {}

  @Command(name = "ls", aliases = "list", description = "List scheduled backups")
  static final class Ls extends ListCommand {
    @Override
    public Integer call() {
      return list(Listing.BACKUPS, Listing.BACKUPS.path(), _ -> true);
    }
  }

  @Command(name = "history", description = "List the runs of a scheduled backup")
  static final class History extends ListCommand {
    @Parameters(paramLabel = "BACKUP", description = "Name of the backup")
    private String name = "";

    @Override
    public Integer call() {
      print(Listing.JOB_RUNS, read(Listing.BACKUPS.path(name)).at("runs"));
      return ok();
    }
  }

  @Command(
      name = "snapshots",
      description = "List the snapshots in a scheduled backup's repository")
  static final class Snapshots extends ListCommand {
    @Parameters(paramLabel = "BACKUP", description = "Name of the backup")
    private String name = "";

    @Option(names = "--node", paramLabel = "NODE", description = "Node that reads the repository")
    private String node = "";

    @Override
    public Integer call() {
      String path = Listing.BACKUPS.path(name) + "/snapshots?node=" + DaemonClient.encode(node);
      print(Listing.SNAPSHOTS, daemon().withLongTimeout().get(path));
      return ok();
    }
  }

  @Command(name = "forget", description = "Remove snapshots from a scheduled backup's repository")
  static final class Forget extends ClientCommand {
    @Parameters(index = "0", paramLabel = "BACKUP", description = "Name of the backup")
    private String name = "";

    @Parameters(
        index = "1..*",
        arity = "1..*",
        paramLabel = "SNAPSHOT",
        description = "Snapshot ID")
    private List<String> ids = new ArrayList<>();

    @Option(names = "--node", paramLabel = "NODE", description = "Node that runs restic")
    private String node = "";

    @Option(
        names = "--force",
        description =
            "Remove a snapshot even if it is the last complete one of its instance, or from another cluster")
    private boolean force;

    @Override
    public Integer call() {
      String query =
          "/snapshots?ids=%s&node=%s&force=%s"
              .formatted(
                  DaemonClient.encode(String.join(",", ids)), DaemonClient.encode(node), force);
      daemon()
          .withLongTimeout()
          .delete(Listing.BACKUPS.path(name) + query)
          .items()
          .forEach(snapshot -> println("Removed snapshot " + snapshot.at("id").text() + "."));
      return ok();
    }
  }

  @Command(
      name = "cancel",
      description = "Cancel the current run or verification of a scheduled backup")
  static final class Cancel extends ClientCommand {
    @Parameters(paramLabel = "BACKUP", description = "Name of the backup")
    private String name = "";

    @Override
    public Integer call() {
      daemon().delete(Listing.BACKUPS.path(name) + "/run");
      println("Canceled the run of backup " + name + ".");
      return ok();
    }
  }

  @Command(name = "run", description = "Start a run of a scheduled backup now")
  static final class Run extends ClientCommand {
    @Parameters(paramLabel = "BACKUP", description = "Name of the backup")
    private String name = "";

    @Mixin private DetachOption detach = new DetachOption();

    @Option(
        names = "--verify",
        description =
            "Restore the latest snapshots into a scratch volume instead of saving new ones")
    private boolean verifies;

    @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();

    @Mixin private TimeoutOption timeout = new TimeoutOption(TimeoutOption.NONE);

    private final Set<String> printed = new HashSet<>();

    @Override
    public Integer call() {
      String path =
          Listing.BACKUPS.path(name) + (verifies ? "/verify" : ignoreBudget.addTo("/run"));
      BackupView backup = RecordMapper.read(daemon().post(path), BackupView.class);
      int number = runs(backup).getFirst().number();
      String noun = verifies ? "verification" : "run";
      String label = noun + " " + number + " of backup " + name;
      println("Requested " + label + ".");
      if (detach.waits()) {
        String history = (verifies ? "skep describe backup " : "skep backup history ") + name;
        timeout
            .waiter(invocation())
            .await(Waiter.continuation("The " + noun, history), _ -> check(number, label));
        println(DockerFormat.capitalize(noun) + " " + number + " succeeded.");
      } else {
        warn(backup);
      }
      return ok();
    }

    private List<RunView> runs(BackupView backup) {
      return verifies ? backup.verification().runs() : backup.runs();
    }

    private void warn(BackupView backup) {
      backup.warnings().stream()
          .filter(printed::add)
          .forEach(warning -> invocation().printNotice("warning: " + warning));
    }

    private WaitStatus<RunView> check(int number, String label) {
      BackupView backup =
          clusterClient().get(Listing.BACKUPS.path(name) + "?fresh=true", BackupView.class);
      RunView run =
          runs(backup).stream().filter(it -> it.number() == number).findFirst().orElse(null);
      if (run == null) {
        return WaitStatus.failed(label + " is no longer in the history");
      }
      // The results belong to the latest run that has started, which can be another one.
      if (runs(backup).stream()
          .filter(it -> it.startedAt() != null)
          .limit(1)
          .anyMatch(run::equals)) {
        Stream<String> lines =
            verifies
                ? backup.verification().results().stream().map(BackupFormatter::line)
                : backup.results().stream().map(BackupFormatter::line);
        lines.filter(printed::add).forEach(this::println);
      }
      if (run.finishedAt() == null) {
        if (!run.message().isEmpty() && printed.add(run.message())) {
          println(DockerFormat.capitalize(run.message()));
        }
        return WaitStatus.pending(label + " is " + run.state());
      }
      warn(backup);
      return run.state().equals("succeeded")
          ? WaitStatus.done(run)
          : WaitStatus.failed(label + " failed: " + run.message());
    }
  }
}
