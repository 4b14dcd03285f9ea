package dev.skep.cli.command.cluster;

import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.docker.PayloadResponse;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.KeyValues;
import dev.skep.cli.command.base.Subcommand;
import dev.skep.cli.command.list.Filters;
import dev.skep.cli.command.list.InspectCommand;
import dev.skep.cli.command.list.ListCommand;
import dev.skep.cli.command.list.Listing;
import dev.skep.cli.command.manifest.ChangeFormatter;
import dev.skep.cli.command.manifest.ProblemFormatter;
import dev.skep.cli.command.manifest.WaitOptions;
import dev.skep.cli.command.service.ConvergeOptions;
import dev.skep.cli.text.PayloadFormatter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The subcommands of {@code skep secret} and {@code skep config}, which differ only in the kind of
 * object.
 */
final class PayloadCommands {
  /** A variable that picocli replaces with "secret" or "config" in help text. */
  private static final String KIND = "${PARENT-COMMAND-NAME}";

  private static final String STDIN = "-";

  private final Kind kind;
  private final Listing<PayloadView> listing;

  /**
   * Creates the subcommands for one kind of object.
   *
   * @param kind {@link Kind#SECRET} or {@link Kind#CONFIG}
   */
  PayloadCommands(Kind kind) {
    this.kind = kind;
    listing = kind == Kind.SECRET ? Listing.SECRETS : Listing.CONFIGS;
  }

  void addTo(Map<String, Supplier<Subcommand>> commands) {
    commands.put("create", Create::new);
    commands.put("update", Update::new);
    commands.put("ls", Ls::new);
    commands.put("inspect", Inspect::new);
    commands.put("rm", Rm::new);
  }

  @Command(name = "create", description = "Create a " + KIND + " from a file or standard input")
  final class Create extends ClientCommand {

    @Option(
        names = {"-l", "--label"},
        paramLabel = "KEY[=VALUE]",
        description = "Set a label")
    private List<String> labels = new ArrayList<>();

    @Option(
        names = {"-d", "--driver"},
        paramLabel = "DRIVER",
        description = "External driver (not supported: the cluster stores the content)")
    private String driver = "";

    @Option(
        names = "--template-driver",
        paramLabel = "DRIVER",
        description =
            "Template driver: use 'golang' to expand placeholders in the content for each task")
    private String templateDriver = "";

    @Parameters(index = "0", paramLabel = "NAME", description = "Name of the new " + KIND)
    private String name = "";

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "FILE",
        description = "File to read the content from, or - for standard input")
    private String file = "";

    @Override
    public Integer call() {
      if (!driver.isEmpty()) {
        throw CliException.failed(
            "--driver: "
                + kind.displayName()
                + " drivers are not supported; specify a file, or - for standard input");
      }
      if (file.isEmpty()) {
        throw CliException.usage("specify a file with the content, or - for standard input");
      }
      String content = Base64.getEncoder().encodeToString(content(invocation(), file));
      ChangeReport report =
          daemon()
              .post(
                  listing.path(),
                  new PayloadView.CreateRequest(
                      name, KeyValues.parse(labels), templateDriver, content),
                  ChangeReport.class);
      println(report.changes().getFirst().id());
      return ok();
    }
  }

  private byte[] content(Invocation invocation, String file) {
    String source = file.equals(STDIN) ? "STDIN" : file;
    int limit = DesiredPayload.sizeLimit(kind);
    try (InputStream in =
        file.equals(STDIN)
            ? invocation.in()
            : Files.newInputStream(invocation.directory().resolve(file))) {
      byte[] content = in.readNBytes(limit);
      if (content.length == 0) {
        throw CliException.failed("error reading from " + source + ": data is empty");
      }
      if (content.length >= limit) {
        throw CliException.failed(
            kind.displayName() + " data must be larger than 0 and less than " + limit + " bytes");
      }
      return content;
    } catch (IOException e) {
      throw CliException.failed("error reading from " + source + ": " + e.getMessage());
    }
  }

  @Command(
      name = "update",
      description = "Replace the content of a " + KIND + ", and update the services that use it")
  final class Update extends ClientCommand {
    @Option(names = "--dry-run", description = "Show what would change without applying it")
    private boolean dryRun;

    @Option(
        names = "--force",
        description =
            "Update it even if a Git source reverts the change, a backup loses its password, or a service is left without a node")
    private boolean force;

    @Mixin private IgnoreBudgetOption ignoreBudget = new IgnoreBudgetOption();
    @Mixin private ConvergeOptions converge = new ConvergeOptions();

    @Parameters(index = "0", paramLabel = "NAME", description = "Name or ID")
    private String name = "";

    @Parameters(
        index = "1",
        paramLabel = "FILE",
        description = "File to read the content from, or - for standard input")
    private String file = "";

    @Override
    public Integer call() {
      String content = Base64.getEncoder().encodeToString(content(invocation(), file));
      ChangeReport report =
          RecordMapper.read(
              daemon()
                  .patch(
                      ignoreBudget.addTo(ForceOption.addTo(listing.path(name), force)),
                      new PayloadView.UpdateRequest(content, dryRun)),
              ChangeReport.class);
      ProblemFormatter.printWarnings(report, invocation().err());
      print(ChangeFormatter.format(report, dryRun));
      return dryRun
          ? ok()
          : converge.awaitConvergence(
              this, WaitOptions.CommittedChange.updatesOutside(List.of(), report));
    }
  }

  @Command(name = "ls", aliases = "list", description = "List " + KIND + "s")
  final class Ls extends ListCommand {
    @Option(
        names = {"-f", "--filter"},
        paramLabel = "KEY=VALUE",
        description = "Filter by id, name or label (can be repeated)")
    private List<String> filters = new ArrayList<>();

    @Override
    public Integer call() {
      ListFilters filter = Filters.parse(filters, "id", "name", "label");
      return list(
          listing,
          listing.path(),
          item ->
              filter.matchesPrefix("id", item.at("id").text())
                  && filter.matchesPrefix("name", item.at("name").text())
                  && filter.matchesLabels("label", item.at("labels").stringMap()));
    }
  }

  @Command(
      name = "inspect",
      description = "Display detailed information on one or more " + KIND + "s")
  final class Inspect extends InspectCommand {
    @Override
    protected Tree fetch(String name) {
      return daemon().get(listing.path(name));
    }

    @Override
    protected Tree toSwarmJson(Tree detail) {
      return kind == Kind.SECRET
          ? PayloadResponse.of(RecordMapper.read(detail, PayloadView.class))
          : PayloadResponse.of(RecordMapper.read(detail, PayloadView.Config.class));
    }

    @Override
    protected String pretty(Tree detail) {
      return PayloadFormatter.pretty(detail, kind == Kind.SECRET);
    }
  }

  @Command(name = "rm", aliases = "remove", description = "Remove one or more unused " + KIND + "s")
  final class Rm extends ClientCommand {
    @Parameters(paramLabel = "NAME", arity = "1..*", description = "Name or ID")
    private List<String> names = new ArrayList<>();

    @Override
    public Integer call() {
      return removeAll(names, listing::path);
    }
  }
}
