package dev.skep.cli.command;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.OutputFormat;
import dev.skep.cli.text.StatusFormatter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code skep status}. */
@Command(
    name = "status",
    description = "Show the health of the cluster, starting with its problems")
final class StatusCommand extends ClientCommand {
  @Mixin private OutputFormat output = new OutputFormat();

  @Override
  public Integer call() {
    Tree response = fetchStatus();
    StatusView status = RecordMapper.read(response.escaped(), StatusView.class);
    print(output.render(response, () -> StatusFormatter.format(status, now())));
    if (!status.quorum().available()) {
      warnAboutWaitingTasks();
      return ExitCode.UNREACHABLE.number();
    }
    return status.state().equals(HealthView.DEGRADED) ? ExitCode.FAILED.number() : ok();
  }

  private Tree fetchStatus() {
    try {
      return daemon().get("/status");
    } catch (DaemonException e) {
      if (e.hasCode(
          ErrorResponse.NOT_MANAGER,
          ErrorResponse.MANAGER_UNAVAILABLE,
          ErrorResponse.NO_QUORUM,
          ErrorResponse.LOADING,
          ErrorResponse.LOCKED)) {
        warnAboutWaitingTasks();
      }
      throw e;
    }
  }

  /** Prints the tasks that only the node itself knows to be waiting, because it has no leader. */
  private void warnAboutWaitingTasks() {
    List<String> waiting = daemon().get("/info", DaemonInfo.class).waitingPinnedTasks();
    if (!waiting.isEmpty()) {
      invocation().printNotice("WARNING: " + DaemonInfo.describeWaitingTasks(waiting));
    }
  }
}
