package dev.skep.cli.command.volume;

import dev.skep.api.wire.rest.FailoverView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.progress.WaitStatus;
import dev.skep.cli.text.HumanDuration;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** States the loss of a failover, starts it, and reports its progress. The leader performs it. */
@Command(
    name = "failover",
    description = "Continue with the standby copy of a lost volume, without the latest writes")
final class VolumeFailoverCommand extends ClientCommand {
  @Option(
      names = "--force",
      description =
          "Fail over even if a task cannot be fenced, a snapshot is newer, or the service may not start")
  private boolean force;

  @Option(
      names = {"-d", "--detach"},
      description = "Exit as soon as the failover has started")
  private boolean detach;

  @Option(
      names = "--dry-run",
      description = "Only show the time of the copy, and what would be lost")
  private boolean dryRun;

  @Mixin private TimeoutOption timeout = new TimeoutOption(TimeoutOption.NONE);

  @Parameters(paramLabel = "VOLUME", description = "Volume name, or SERVICE:PATH")
  private String name = "";

  private String phase = "";

  /** A script can add {@code --force} to a remedy that already has it. */
  @Override
  public CommandLine commandLine() {
    return super.commandLine().setOverwrittenOptionsAllowed(true);
  }

  @Override
  public Integer call() {
    String path = Listing.VOLUMES.path(name) + "/failover";
    FailoverView planned = daemon().get(path, FailoverView.class);
    describe(planned);
    if (dryRun || force) {
      // The advised command can have --force for one risk, which also confirms the others.
      planned.warnings().forEach(warning -> invocation().printNotice("warning: " + warning));
    }
    if (dryRun) {
      return ok();
    }
    FailoverView failover =
        daemon()
            .post(
                ForceOption.addTo(path, force),
                new FailoverView.Request(planned.capturedAt()),
                FailoverView.class);
    if (!force) {
      failover.warnings().forEach(warning -> invocation().printNotice("warning: " + warning));
    }
    println("Failing over from %s to %s".formatted(failover.primary(), failover.node()));
    if (detach) {
      return ok();
    }
    Waiter waiter = timeout.waiter(invocation());
    waiter.await(Waiter.continuation("The failover", "skep volume ls"), _ -> check(failover));
    println("Promoted the standby copy on " + failover.node());
    String hint = "The failover has not changed the data on %s.".formatted(failover.primary());
    for (String volume : failover.volumes()) {
      VolumeView started = new ServiceStartCheck(this, waiter, volume, "promoted", hint).await();
      if (!started.nodeId().equals(failover.nodeId())) {
        println(
            "%s has returned first, so the services continue there with all writes"
                .formatted(started.node()));
        return ok();
      }
    }
    println(
        "If %s still has its data, it keeps that as a diverged copy. To list it, run: skep volume ls"
            .formatted(failover.primary()));
    return ok();
  }

  private void describe(FailoverView failover) {
    Instant time = failover.capturedAt().truncatedTo(ChronoUnit.SECONDS);
    println(
        "The standby copy of %s %s on %s is from %s (%s)"
            .formatted(
                failover.volumes().size() == 1 ? "volume" : "volumes",
                String.join(", ", failover.volumes()),
                failover.node(),
                time,
                HumanDuration.since(time, now())));
    @Nullable Instant down = failover.downSince();
    println(
        "A failover loses the writes after that time"
            + (down == null || down.isBefore(time)
                ? ""
                : "; %s was marked down %d s later"
                    .formatted(failover.primary(), Duration.between(time, down).toSeconds())));
  }

  private WaitStatus<VolumeView> check(FailoverView failover) {
    VolumeView volume =
        clusterClient().get(Listing.VOLUMES.path(name) + "?fresh=true", VolumeView.class);
    VolumeView.@Nullable Move move = volume.move();
    if (volume.nodeId().equals(failover.nodeId())) {
      return WaitStatus.done(volume);
    } else if (move == null || !move.nodeId().equals(failover.nodeId())) {
      return WaitStatus.failed(
          "%s\nVolume %s is still bound to node %s."
              .formatted(
                  volume.moveError().isEmpty() ? "the failover was canceled" : volume.moveError(),
                  name,
                  volume.node()));
    }
    if (move.phase().equals("fencing") && !move.phase().equals(phase)) {
      println("Waiting until the tasks on %s can no longer write".formatted(failover.primary()));
    }
    phase = move.phase();
    return WaitStatus.pending("the failover of volume %s is in phase '%s'".formatted(name, phase));
  }
}
