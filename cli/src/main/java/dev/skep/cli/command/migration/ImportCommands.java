package dev.skep.cli.command.migration;

import dev.skep.api.Bytes;
import dev.skep.cli.client.EngineClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.manifests.swarmimport.ImportDirectory;
import dev.skep.manifests.swarmimport.SwarmSnapshot;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements the {@code skep import} commands. */
@Command(name = "import", description = "Generate manifests from another orchestrator")
public final class ImportCommands extends CommandGroup {
  public ImportCommands() {
    commands.put("swarm", SwarmImportCommand::new);
  }

  @Command(
      name = "swarm",
      description =
          "Generate a directory of manifests for 'skep apply -R' from a running Docker Swarm"
              + " cluster")
  static final class SwarmImportCommand extends ClientCommand {
    private static final Path NO_OUTPUT = Path.of("");

    @Option(
        names = "--engine",
        paramLabel = "SOCKET",
        description = "Docker Engine socket of a Swarm manager (default: ${DEFAULT-VALUE})")
    private Path engine = Path.of("/var/run/docker.sock");

    @Option(
        names = {"-o", "--output"},
        paramLabel = "DIR",
        description = "Output directory (created if it does not exist)")
    private Path directory = NO_OUTPUT;

    @Option(names = "--force", description = "Overwrite existing files that have different content")
    private boolean force;

    @Option(
        names = "--with-secrets",
        description =
            "Copy the Swarm secrets directly into this cluster without writing them to files (uses"
                + " a temporary Swarm service to read them)")
    private boolean withSecrets;

    @Option(
        names = "--helper-image",
        paramLabel = "IMAGE",
        description =
            "Image for the temporary service, which must contain 'sleep' and 'cat' (default:"
                + " ${DEFAULT-VALUE})")
    private String helperImage = "busybox:latest";

    @Mixin private TimeoutOption timeout = new TimeoutOption("2m");

    @Override
    public Integer call() {
      if (directory.equals(NO_OUTPUT) && !withSecrets) {
        throw CliException.usage(
            "specify an output directory with -o; it can be omitted only with --with-secrets");
      }
      EngineClient swarm = new EngineClient(engine);
      SwarmSnapshot snapshot = SwarmExporter.export(swarm);
      if (withSecrets) {
        snapshot =
            snapshot.withSecrets(
                new SecretTransfer(swarm, daemon(), timeout.waiter(invocation()), helperImage)
                    .transfer(snapshot.secrets(), name -> println("secret " + name)));
      }
      if (!directory.equals(NO_OUTPUT)) {
        write(ImportDirectory.of(snapshot));
      }
      return ok();
    }

    private void write(SortedMap<String, Bytes> files) {
      List<String> written =
          new OutputDirectory(invocation().directory().resolve(directory), force).write(files);
      written.forEach(this::println);
      println(
          written.isEmpty()
              ? directory + " is already up to date."
              : "Read "
                  + directory.resolve(ImportDirectory.REPORT)
                  + " first, then run 'skep diff -R -f "
                  + directory
                  + "'.");
    }
  }
}
