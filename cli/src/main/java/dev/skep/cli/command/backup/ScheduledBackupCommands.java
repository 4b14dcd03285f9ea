package dev.skep.cli.command.backup;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.JobView.RunView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.progress.WaitStatus;
import dev.skep.cli.text.BackupFormatter;
import java.util.HashSet;
import java.util.Set;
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

  @Command(name = "cancel", description = "Cancel the current run of a scheduled backup")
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

    @Option(names = "--wait", description = "Wait for the run, and exit with code 3 if it fails")
    private boolean waits;

    @Mixin private TimeoutOption timeout = new TimeoutOption(TimeoutOption.NONE);

    private final Set<String> printed = new HashSet<>();

    @Override
    public Integer call() {
      BackupView backup =
          RecordMapper.read(daemon().post(Listing.BACKUPS.path(name) + "/run"), BackupView.class);
      int number = backup.runs().getFirst().number();
      String label = "run " + number + " of backup " + name;
      println("Requested " + label + ".");
      if (waits) {
        timeout
            .waiter(invocation())
            .await(
                Waiter.continuation("The run", "skep backup history " + name),
                _ -> check(number, label));
        println("Run " + number + " succeeded.");
      }
      return ok();
    }

    private WaitStatus<RunView> check(int number, String label) {
      BackupView backup =
          clusterClient().get(Listing.BACKUPS.path(name) + "?fresh=true", BackupView.class);
      RunView run =
          backup.runs().stream().filter(it -> it.number() == number).findFirst().orElse(null);
      if (run == null) {
        return WaitStatus.failed(label + " is no longer in the history");
      }
      // The results belong to the latest run that has started, which can be another one.
      if (backup.runs().stream()
          .filter(it -> it.startedAt() != null)
          .limit(1)
          .anyMatch(run::equals)) {
        backup.results().stream()
            .map(BackupFormatter::line)
            .filter(printed::add)
            .forEach(this::println);
      }
      if (run.finishedAt() == null) {
        return WaitStatus.pending(label + " is " + run.state());
      }
      return run.state().equals("succeeded")
          ? WaitStatus.done(run)
          : WaitStatus.failed(label + " failed: " + run.message());
    }
  }
}
