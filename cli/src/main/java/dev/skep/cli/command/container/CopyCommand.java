package dev.skep.cli.command.container;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.platform.ClientPlatform;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code skep cp}, which copies files to or from a task's container. */
@Command(
    name = "cp",
    description = "Copy files between the local filesystem and a task's container on any node")
public final class CopyCommand extends ClientCommand {
  /** Query parameter that prevents a file from replacing a directory, and vice versa. */
  private static final String NO_OVERWRITE_DIR_NON_DIR = "&noOverwriteDirNonDir=true";

  @Parameters(
      index = "0",
      paramLabel = "FROM",
      description =
          "Source: TASK:PATH, a local path, or - to read a tar archive from standard input")
  private String from = "";

  @Parameters(
      index = "1",
      paramLabel = "TO",
      description =
          "Destination: TASK:PATH, a local path, or - to write a tar archive to standard output")
  private String to = "";

  private final ClientPlatform platform = ClientPlatform.current();

  @Override
  public Integer call() {
    CopyLocation source = CopyLocation.parse(from, platform);
    CopyLocation target = CopyLocation.parse(to, platform);
    if (source.isInContainer() == target.isInContainer()) {
      throw CliException.usage(
          "exactly one of the two paths must be in a container: use TASK:PATH, for example"
              + " web.1:/etc/hosts");
    }
    DaemonClient daemon = daemon();
    CopyLocation containerLocation = source.isInContainer() ? source : target;
    String archive =
        "/tasks/"
            + RunningTaskResolver.find(daemon, containerLocation.task(), invocation().err()).id()
            + "/archive?path=";
    try {
      if (source.isInContainer()) {
        copyFromContainer(daemon, archive + DaemonClient.encode(source.path()), source, target);
      } else {
        copyToContainer(daemon, archive, source, target);
      }
    } catch (IOException e) {
      throw CliException.failed("failed to copy %s to %s: %s".formatted(from, to, e.getMessage()));
    }
    return ok();
  }

  private void copyFromContainer(
      DaemonClient daemon, String archive, CopyLocation source, CopyLocation target)
      throws IOException {
    Path path = invocation().directory().resolve(target.path());
    boolean intoDirectory = Files.isDirectory(path);
    Path directory = invocation().directory().resolve(target.parent());
    if (!target.isStream()
        && !intoDirectory
        && (target.path().endsWith("/") || !Files.isDirectory(directory))) {
      throw CliException.failed(
          "no such directory: " + (target.path().endsWith("/") ? path : directory));
    }
    try (InputStream content = daemon.read(archive)) {
      if (target.isStream()) {
        content.transferTo(invocation().out());
      } else if (intoDirectory) {
        TarProcess.unpack(content, path, source.name());
      } else if (platform == ClientPlatform.LINUX) {
        TarProcess.unpackAs(content, directory, target.name());
      } else {
        PortableTar.unpackAs(content, directory, source.name(), target.name());
      }
    }
  }

  private void copyToContainer(
      DaemonClient daemon, String archive, CopyLocation source, CopyLocation target)
      throws IOException {
    if (source.isStream()) {
      daemon.write(
          archive + DaemonClient.encode(target.path()) + NO_OVERWRITE_DIR_NON_DIR,
          invocation().in());
      return;
    }
    Path file = invocation().directory().resolve(source.path());
    if (!Files.exists(file)) {
      throw CliException.failed("no such file or directory: " + file);
    }
    // The path with "/." appended exists only if it is a directory or a symbolic link to one.
    boolean intoDirectory = daemon.exists(archive + DaemonClient.encode(target.path() + "/."));
    String directory = intoDirectory ? target.path() : target.parent();
    String name = intoDirectory ? source.name() : target.name();
    TarProcess.ArchiveConsumer upload =
        packed ->
            daemon.write(
                archive + DaemonClient.encode(directory) + NO_OVERWRITE_DIR_NON_DIR, packed);
    if (platform == ClientPlatform.LINUX) {
      TarProcess.pack(file, name, upload);
    } else {
      PortableTar.pack(file, name, upload);
    }
  }
}
