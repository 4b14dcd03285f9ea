package dev.skep.cli.command.volume;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.command.list.Listing;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Starts the move of a volume to its standby, and reports the progress. */
@Command(
    name = "switchover",
    description = "Move a volume and its tasks to its standby, without losing any writes")
final class VolumeSwitchoverCommand extends ClientCommand {
  @Option(
      names = {"-d", "--detach"},
      description = "Exit as soon as the switchover has started")
  private boolean detach;

  @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();

  @Mixin private TimeoutOption timeout = new TimeoutOption(TimeoutOption.NONE);

  @Parameters(paramLabel = "VOLUME", description = "Volume name, or SERVICE:PATH")
  private String name = "";

  @Override
  public Integer call() {
    VolumeView.Outcome outcome =
        RecordMapper.read(
            daemon().post(ignoreBudget.addTo(Listing.VOLUMES.path(name) + "/switchover")),
            VolumeView.Outcome.class);
    outcome.warnings().forEach(warning -> invocation().printNotice("warning: " + warning));
    VolumeView volume = outcome.volume();
    VolumeView.Move move = volume.move();
    if (move == null) {
      println("Volume %s is bound to node %s".formatted(name, volume.node()));
      return ok();
    }
    MoveFollower follower =
        new MoveFollower(
            this, timeout.waiter(invocation()), volume.node(), move.volumes(), move.nodeId());
    println(follower.describe(move.node()));
    if (!detach) {
      follower.awaitServices(
          follower.awaitMove(Waiter.continuation("The switchover", "skep volume ls")));
    }
    return ok();
  }
}
