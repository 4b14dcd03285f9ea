package dev.skep.cli.command;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.OutputFormat;
import dev.skep.cli.text.StatusFormatter;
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
    Tree response = daemon().get("/status");
    StatusView status = RecordMapper.read(response, StatusView.class);
    print(output.render(response, () -> StatusFormatter.format(status, now())));
    if (!status.quorum().available()) {
      return ExitCode.UNREACHABLE.number();
    }
    return status.state().equals(HealthView.DEGRADED) ? ExitCode.FAILED.number() : ok();
  }
}
