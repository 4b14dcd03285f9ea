package dev.skep.cli.command.volume;

import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.StatusPoller;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.text.BackupFormatter;
import dev.skep.cli.text.DockerFormat;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Starts the restore of a volume and reports its progress. The leader performs the restore. */
@Command(
    name = "restore",
    description = "Download and verify a snapshot, and restart a volume's tasks with its data")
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

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Node that receives the data (default: the volume's node, if it is available)")
  private String node = "";

  @Option(
      names = {"-d", "--detach"},
      description = "Exit as soon as the restore has started")
  private boolean detach;

  @Option(names = "--cancel", description = "Cancel the restore in progress")
  private boolean cancel;

  @Parameters(paramLabel = "VOLUME", description = "Volume that receives the data")
  private String name = "";

  @Override
  public Integer call() throws InterruptedException {
    String path = Listing.VOLUMES.path(name);
    if (cancel) {
      if (!(backup + snapshot + source + node).isEmpty()) {
        throw CliException.usage(
            "--cancel cannot be used with --backup, --snapshot, --from or --node");
      }
      daemon().delete(path + "/restore");
      println("Canceled the restore of volume " + name);
      return ok();
    }
    invocation().printNotice("Looking up the snapshot");
    VolumeRestoreRequest request = new VolumeRestoreRequest(backup, snapshot, source, node);
    VolumeRestoreRequest.Started started =
        daemon()
            .withLongTimeout()
            .post(path + "/restore", request, VolumeRestoreRequest.Started.class);
    started.warnings().forEach(warning -> invocation().printNotice("warning: " + warning));
    println(
        "Restoring volume %s on %s from %s"
            .formatted(name, started.node(), BackupFormatter.line(started.snapshot(), now())));
    if (!detach) {
      StatusPoller poller =
          new StatusPoller(
              this,
              "The restore continues. To follow it, run: skep describe backup " + started.backup());
      awaitRestore(poller, started);
      if (started.warnings().isEmpty()) {
        String hint = "To find another snapshot, run: skep backup snapshots " + started.backup();
        new ServiceStartWaiter(invocation(), poller)
            .await(poller.next(path, VolumeView.class), "restored", hint);
      }
    }
    return ok();
  }

  private void awaitRestore(StatusPoller poller, VolumeRestoreRequest.Started started)
      throws InterruptedException {
    String phase = "";
    while (!phase.equals("succeeded")) {
      BackupView.Restore restore =
          poller.next(Listing.BACKUPS.path(started.backup()), BackupView.class).restores().stream()
              .filter(it -> it.id().equals(started.id()))
              .findFirst()
              .orElseThrow(() ->
                  CliException.failed(
                      "the restore is no longer in the history of backup " + started.backup()));
      if (!phase.equals(restore.phase())) {
        phase = restore.phase();
        switch (phase) {
          case "downloading" -> println("Downloading and verifying the data");
          case "stopping" -> println("Stopping its tasks");
          case "switching" -> println("Switching to the restored data");
          case "failed" -> throw CliException.failed(restore.message());
          default -> println(DockerFormat.capitalize(restore.message()));
        }
      }
    }
  }
}
