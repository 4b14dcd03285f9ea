package dev.skep.cli.command;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.OutputFormat;
import dev.skep.cli.command.list.FormatTemplate;
import dev.skep.cli.text.InfoFormatter;
import dev.skep.cli.text.SwarmInfo;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code skep info}, which shows the status of the node and its cluster. */
@Command(name = "info", description = "Display the status of this node and its cluster")
final class InfoCommand extends ClientCommand {
  @Mixin private OutputFormat outputFormat = new OutputFormat();

  @Option(
      names = {"-f", "--format"},
      paramLabel = "TEMPLATE",
      converter = FormatTemplate.Converter.class,
      description =
          "Format output using a Go template with Docker's field names, for example"
              + " '{{.Swarm.LocalNodeState}}'")
  private FormatTemplate template = FormatTemplate.NONE;

  @Override
  public Integer call() {
    Tree info = daemon().get("/info");
    if (template.isSpecified()) {
      print(
          template.renderInspect(
              List.of(SwarmInfo.of(RecordMapper.read(info.escaped(), DaemonInfo.class)))));
      return ok();
    }
    print(
        outputFormat.render(
            info, () -> InfoFormatter.format(RecordMapper.read(info, DaemonInfo.class))));
    return ok();
  }
}
