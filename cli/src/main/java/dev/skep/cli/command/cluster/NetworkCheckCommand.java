package dev.skep.cli.command.cluster;

import static dev.skep.api.value.Strings.pluralize;

import dev.skep.api.util.TunnelNames;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.NetworkCheckView;
import dev.skep.api.wire.rest.NetworkCheckView.Finding;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.OutputFormat;
import dev.skep.cli.text.TextTable;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code skep network check}. */
@Command(name = "check", description = "Test the network between all nodes and suggest fixes")
final class NetworkCheckCommand extends ClientCommand {
  @Mixin private OutputFormat output = new OutputFormat();

  @Override
  public Integer call() {
    Tree response = daemon().get("/network-check");
    NetworkCheckView check = RecordMapper.read(response, NetworkCheckView.class);
    print(output.render(response, () -> format(check)));
    return check.problems().isEmpty() ? ok() : ExitCode.FAILED.number();
  }

  private static String format(NetworkCheckView check) {
    List<Finding> findings =
        Stream.concat(check.problems().stream(), check.skipped().stream()).toList();
    TextTable table = TextTable.of("TYPE", "NODES", "MESSAGE");
    for (Finding finding : findings) {
      table.addRow(finding.type(), TunnelNames.nodes(finding.nodes()), finding.message());
    }
    int problems = check.problems().size();
    return (findings.isEmpty() ? "" : table + "\n")
        + "Tested %d of %s and found %s.\n"
            .formatted(
                check.tested(),
                pluralize(check.nodes(), "node"),
                problems == 0 ? "no problems" : pluralize(problems, "problem"));
  }
}
