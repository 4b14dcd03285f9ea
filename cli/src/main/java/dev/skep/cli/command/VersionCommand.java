package dev.skep.cli.command;

import dev.skep.api.value.SkepVersion;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.OutputFormat;
import dev.skep.cli.command.list.FormatTemplate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code skep version}. If the class cache cannot be used, the launcher script passes
 * the reason in the {@code skep.uncached} system property.
 */
@Command(name = "version", description = "Show the client and server versions")
final class VersionCommand extends ClientCommand {
  @Mixin private OutputFormat outputFormat = new OutputFormat();

  @Option(
      names = {"-f", "--format"},
      paramLabel = "TEMPLATE",
      converter = FormatTemplate.Converter.class,
      description = "Format output using a Go template, for example '{{.Server.Version}}'")
  private FormatTemplate template = FormatTemplate.NONE;

  @Override
  public Integer call() {
    if (template.isSpecified() && outputFormat.isMachineReadable()) {
      throw CliException.usage("--format and -o cannot be used together");
    } else if (template.isSpecified()) {
      print(template.renderInspect(List.of(versions("Client", "Server", "Version"))));
    } else if (outputFormat.isMachineReadable()) {
      print(outputFormat.render(versions("client", "server", "version"), () -> ""));
    } else {
      printText();
    }
    return ok();
  }

  /** Returns both versions with the given field names. The server's is empty if it is unknown. */
  private Tree versions(String client, String server, String version) {
    String serverVersion = "";
    try {
      serverVersion = serverVersion();
    } catch (DaemonException e) {
      invocation().printNotice("warning: " + e.getMessage());
    }
    Map<String, Tree> fields = new LinkedHashMap<>();
    fields.put(client, Tree.of(Map.of(version, Tree.of(SkepVersion.current()))));
    fields.put(server, Tree.of(Map.of(version, Tree.of(serverVersion))));
    return Tree.of(fields);
  }

  private String serverVersion() {
    return daemon().get("/info", DaemonInfo.class).version();
  }

  private void printText() {
    println("Client: skep " + SkepVersion.current());
    @Nullable String uncachedReason = System.getProperty("skep.uncached");
    if (uncachedReason != null) {
      println("Startup is slow because the class cache is not in use. " + uncachedReason);
    }
    try {
      println("Server: skepd " + serverVersion());
    } catch (DaemonException e) {
      // Do not fail, because users also run this command to check whether the daemon is running.
      println("Server: " + e.getMessage());
    }
  }
}
