package dev.skep.cli.command.volume;

import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.progress.WaitStatus;
import dev.skep.cli.text.BackupFormatter;
import dev.skep.cli.text.DockerFormat;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Starts the restore of a volume and reports its progress. The leader performs the restore. */
@Command(
    name = "restore",
    description = "Restore a volume and the other volumes of its service from one run of a backup")
final class VolumeRestoreCommand extends ClientCommand {
  @Option(
      names = "--backup",
      paramLabel = "BACKUP",
      description = "Backup to read from (default: the backup that covers the volume)")
  private String backup = "";

  @Option(
      names = "--snapshot",
      paramLabel = "ID",
      description = "Snapshot to restore (default: the latest complete snapshot)")
  private String snapshot = "";

  @Option(
      names = "--from",
      paramLabel = "VOLUME",
      description = "Restore a snapshot of another volume")
  private String source = "";

  @Option(names = "--alone", description = "Leave the other volumes of the service as they are")
  private boolean alone;

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Node that receives the data (default: the volume's node, if it is available)")
  private String node = "";

  @Option(
      names = "--force",
      description =
          "Restore even if that abandons data on an unavailable node or risks two writers, or if the snapshot is incomplete or from another cluster")
  private boolean force;

  @Option(
      names = {"-d", "--detach"},
      description = "Exit as soon as the restore has started")
  private boolean detach;

  @Option(names = "--cancel", description = "Cancel the restore in progress")
  private boolean cancel;

  @Mixin private TimeoutOption timeout = new TimeoutOption(TimeoutOption.NONE);

  @Parameters(
      paramLabel = "VOLUME",
      description = "Volume that receives the data: its name, or SERVICE:PATH")
  private String name = "";

  private final Set<String> printed = new HashSet<>();

  /** A script can add {@code --force} to a remedy that already has it. */
  @Override
  public CommandLine commandLine() {
    return super.commandLine().setOverwrittenOptionsAllowed(true);
  }

  @Override
  public Integer call() {
    String path = Listing.VOLUMES.path(name);
    if (cancel) {
      if (alone || !(backup + snapshot + source + node).isEmpty()) {
        throw CliException.usage(
            "--cancel cannot be used with --backup, --snapshot, --from, --alone or --node");
      }
      daemon().delete(path + "/restore");
      println("Canceled the restore of volume " + name);
      return ok();
    }
    invocation().printNotice("Looking up the snapshot");
    VolumeRestoreRequest request =
        new VolumeRestoreRequest(backup, snapshot, source, node, force, alone);
    VolumeRestoreRequest.Started started =
        daemon()
            .withLongTimeout()
            .post(path + "/restore", request, VolumeRestoreRequest.Started.class);
    started.warnings().forEach(warning -> invocation().printNotice("warning: " + warning));
    announce(started, name, started.snapshot());
    started.companions().forEach(it -> announce(started, it.snapshot().target(), it.snapshot()));
    if (!detach) {
      Waiter waiter = timeout.waiter(invocation());
      waiter.await(
          Waiter.continuation("The restore", "skep describe backup " + started.backup()),
          _ -> check(started));
      if (!started.blocked()) {
        String hint = "To find another snapshot, run: skep backup snapshots " + started.backup();
        new ServiceStartCheck(this, waiter, name, "restored", hint).await();
      }
    }
    return ok();
  }

  private void announce(
      VolumeRestoreRequest.Started started, String volume, BackupSnapshotView saved) {
    if (!saved.consistent()) {
      invocation()
          .printNotice(
              "warning: snapshot %s is not consistent, because its files could change while they were read; a database in it may be damaged, so check the data, or choose another snapshot from 'skep backup snapshots %s'"
                  .formatted(saved.id(), started.backup()));
    }
    println(
        "Restoring volume %s on %s from %s"
            .formatted(volume, started.node(), BackupFormatter.line(saved, now())));
  }

  private WaitStatus<List<BackupView.Restore>> check(VolumeRestoreRequest.Started started) {
    String path = Listing.BACKUPS.path(started.backup()) + "?fresh=true";
    List<String> ids =
        Stream.concat(
                Stream.of(started.id()),
                started.companions().stream().map(VolumeRestoreRequest.Companion::id))
            .toList();
    List<BackupView.Restore> restores =
        clusterClient().get(path, BackupView.class).restores().stream()
            .filter(it -> ids.contains(it.id()))
            .toList();
    if (restores.size() < ids.size()) {
      return WaitStatus.failed(
          "the restore is no longer in the history of backup " + started.backup());
    }
    List<String> failures = new ArrayList<>();
    List<BackupView.Restore> active = new ArrayList<>();
    for (BackupView.Restore restore : restores) {
      switch (restore.phase()) {
        case "failed" -> failures.add(restore.message());
        case "succeeded" -> printOnce(DockerFormat.capitalize(restore.message()));
        default -> active.add(restore);
      }
    }
    if (active.isEmpty()) {
      return failures.isEmpty()
          ? WaitStatus.done(restores)
          : WaitStatus.failed(String.join("; ", failures));
    }
    BackupView.Restore first = active.getFirst();
    if (!(started.unused() && first.phase().equals("stopping"))) {
      printOnce(
          switch (first.phase()) {
            case "downloading" -> "Downloading and verifying the data";
            case "stopping" -> "Stopping its tasks";
            default -> "Switching to the restored data";
          });
    }
    return WaitStatus.pending(
        "the restore of volume %s is in phase '%s'".formatted(first.volume(), first.phase()));
  }

  private void printOnce(String line) {
    if (printed.add(line)) {
      println(line);
    }
  }
}
