package dev.skep.cli.command.container;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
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
    TaskView task = RunningTaskResolver.find(daemon, containerLocation.task(), invocation().err());
    String archive = "/tasks/" + task.id() + "/archive?path=";
    try {
      if (source.isInContainer()) {
        copyFromContainer(daemon, archive + DaemonClient.encode(source.path()), source, target);
      } else {
        copyToContainer(daemon, archive, source, target);
      }
    } catch (IOException e) {
      throw CliException.failed("failed to copy %s to %s: %s".formatted(from, to, e.getMessage()));
    } catch (DaemonException e) {
      if (!e.isTransient()) {
        throw e;
      }
      // A manager can only report a node's failure during a transfer by closing the connection.
      throw e.withMessage(
          "the copy %s %s on %s was interrupted; check that node and the manager: %s"
              .formatted(
                  source.isInContainer() ? "from" : "to",
                  task.name(),
                  task.node(),
                  e.getMessage()));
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
        return;
      }
      Path destination =
          intoDirectory
              ? path.toRealPath().resolve(TarProcess.selectsAll(source.name()) ? "" : source.name())
              : path;
      try (StagedCopy copy = new StagedCopy(destination);
          var _ = invocation().interrupts().register(copy::close)) {
        if (!intoDirectory && platform == ClientPlatform.LINUX) {
          TarProcess.unpackAs(content, copy.directory(), target.name());
          copy.commit(target.name());
        } else {
          TarProcess.unpack(content, copy.directory(), source.name());
          copy.commit(source.name());
        }
      }
    }
  }

  /** The Docker Engine overwrites files as they arrive, and has no operation to rename them. */
  private void upload(DaemonClient daemon, String path, InputStream content) throws IOException {
    Runnable warn =
        () ->
            invocation()
                .printNotice(
                    "warning: " + to + " may be incomplete; copy it again before you use it");
    try (var _ = invocation().interrupts().register(warn)) {
      daemon.write(path + NO_OVERWRITE_DIR_NON_DIR, content);
    } catch (IOException | DaemonException e) {
      if (!(e instanceof DaemonException refusal
          && refusal.hasCode(ErrorResponse.NOT_FOUND, ErrorResponse.NODE_UNREACHABLE))) {
        warn.run();
      }
      throw e;
    }
  }

  private void copyToContainer(
      DaemonClient daemon, String archive, CopyLocation source, CopyLocation target)
      throws IOException {
    if (source.isStream()) {
      upload(daemon, archive + DaemonClient.encode(target.path()), invocation().in());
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
        packed -> upload(daemon, archive + DaemonClient.encode(directory), packed);
    if (platform == ClientPlatform.LINUX) {
      TarProcess.pack(file, name, upload);
    } else {
      PortableTar.pack(file, name, upload);
    }
  }
}
