package dev.skep.cli.command;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.OutputFormat;
import dev.skep.cli.command.logs.LogTimeParser;
import dev.skep.cli.text.TextTable;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code skep audit}. */
@Command(name = "audit", description = "Show who changed what, and which requests were rejected")
final class AuditCommand extends ClientCommand {
  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Show records since a time, such as 2026-01-31T12:00:00Z, 10m or 7d")
  private String since = "";

  @Option(names = "--until", paramLabel = "TIME", description = "Show records before a time")
  private String until = "";

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description = "Show the records of one client, such as alice or token:ci")
  private String user = "";

  @Option(
      names = "--outcome",
      paramLabel = "OUTCOME",
      split = ",",
      description =
          "Show only these outcomes: succeeded, relayed, partial, unknown, failed or denied")
  private List<String> outcomes = new ArrayList<>();

  @Option(
      names = "--search",
      paramLabel = "TEXT",
      description = "Show records whose address, request or details contain the text")
  private String search = "";

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Show the records of one manager or worker (default: all managers)")
  private String node = "";

  @Option(
      names = {"-n", "--limit"},
      paramLabel = "NUMBER",
      description = "Number of latest records to show (default: ${DEFAULT-VALUE})")
  private int limit = 100;

  @Mixin private OutputFormat output = new OutputFormat();

  @Override
  public Integer call() {
    Tree response =
        daemon()
            .get(
                "/audit?limit="
                    + limit
                    + parameter("since", time("--since", since))
                    + parameter("until", time("--until", until))
                    + parameter("user", user)
                    + parameter("outcome", String.join(",", outcomes))
                    + parameter("search", search)
                    + parameter("node", node));
    AuditRecord.Page page = RecordMapper.read(response, AuditRecord.Page.class);
    print(output.render(response.at("records"), () -> table(page.records()).toString()));
    invocation().out().flush();
    if (page.records().stream().anyMatch(record -> record.outcome().equals(AuditRecord.LOST))) {
      invocation()
          .err()
          .println("warning: the log is incomplete; see the records with the outcome 'lost'");
    }
    page.warnings().forEach(warning -> invocation().err().println("warning: " + warning));
    return page.warnings().isEmpty() ? ok() : ExitCode.FAILED.number();
  }

  private String time(String option, String text) {
    return LogTimeParser.parse(option, text, now()).map(Instant::toString).orElse("");
  }

  private static String parameter(String name, String value) {
    return value.isEmpty() ? "" : "&" + name + "=" + DaemonClient.encode(value);
  }

  private static TextTable table(List<AuditRecord> records) {
    TextTable table = TextTable.of("TIME", "USER", "FROM", "NODE", "OUTCOME", "REQUEST", "DETAILS");
    for (AuditRecord record : records) {
      table.addRow(
          record.at().truncatedTo(ChronoUnit.SECONDS).toString(),
          record.user(),
          record.address(),
          record.node(),
          record.outcome()
              + (record.status() == 0 ? "" : " (" + record.status() + ")")
              + (record.count() > 1 ? " x" + record.count() : ""),
          record.request(),
          record.details());
    }
    return table;
  }
}
