package dev.skep.cli.command.backup;

import com.exceptionfactory.jagged.x25519.X25519KeyPairGenerator;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.wire.codec.BackupCodec;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.RestoreView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.DurationConverter;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.NodeOptions;
import dev.skep.cli.command.base.Subcommand;
import dev.skep.cli.platform.PrivateFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements the {@code skep backup} commands, and backs up and restores the cluster state. */
@Command(
    name = "backup",
    description = "Manage scheduled backups, and the keys and files of cluster backups")
public final class BackupCommands extends CommandGroup {
  public BackupCommands() {
    commands.put("ls", ScheduledBackupCommands.Ls::new);
    commands.put("run", ScheduledBackupCommands.Run::new);
    commands.put("cancel", ScheduledBackupCommands.Cancel::new);
    commands.put("history", ScheduledBackupCommands.History::new);
    commands.put("snapshots", ScheduledBackupCommands.Snapshots::new);
    commands.put("forget", ScheduledBackupCommands.Forget::new);
    commands.put("keygen", Keygen::new);
    commands.put("verify", Verify::new);
  }

  /** Adds {@code backup} and {@code restore} to the commands of {@code skep cluster}. */
  public static void addClusterCommands(Map<String, Supplier<Subcommand>> cluster) {
    cluster.put("backup", Create::new);
    cluster.put("restore", Restore::new);
  }

  /** Returns the reason for an I/O error without repeating the file name. */
  static String describe(IOException failure) {
    return switch (failure) {
      case NoSuchFileException _ -> "no such file or directory";
      case AccessDeniedException _ -> "permission denied";
      case FileAlreadyExistsException _ -> "the file already exists";
      case FileSystemException other -> String.valueOf(other.getReason());
      default -> String.valueOf(failure.getMessage());
    };
  }

  /** Writes a new file that only its owner can read. The file appears only when it is complete. */
  private static void writeNew(Path file, InputStream content) throws IOException {
    Path partial = PrivateFiles.createTempFile(file.resolveSibling(""), ".skep-", ".partial");
    // An interrupt ends the process without running the finally block.
    partial.toFile().deleteOnExit();
    try {
      try (FileChannel channel = FileChannel.open(partial, StandardOpenOption.WRITE)) {
        content.transferTo(Channels.newOutputStream(channel));
        channel.force(true);
      }
      // Unlike an atomic move, this fails if the file has been created in the meantime.
      Files.move(partial, file);
      AtomicFile.syncParent(file);
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  private static Path requireAbsent(Invocation invocation, String name) {
    Path file = invocation.directory().resolve(name);
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw CliException.failed(name + " already exists; choose another name");
    }
    return file;
  }

  @Command(name = "keygen", description = "Create an age key pair for encrypting cluster backups")
  static final class Keygen extends Subcommand implements Callable<Integer> {
    @Option(
        names = {"-o", "--output"},
        paramLabel = "FILE",
        required = true,
        description = "New file for the private key")
    private String output = "";

    @Override
    public Integer call() throws GeneralSecurityException {
      Path file = requireAbsent(invocation(), output);
      KeyPair pair = new X25519KeyPairGenerator().generateKeyPair();
      String recipient = new String(pair.getPublic().getEncoded(), StandardCharsets.US_ASCII);
      String identity = new String(pair.getPrivate().getEncoded(), StandardCharsets.US_ASCII);
      String text = "# public key: " + recipient + "\n" + identity + "\n";
      try {
        writeNew(file, new ByteArrayInputStream(text.getBytes(StandardCharsets.US_ASCII)));
      } catch (IOException e) {
        throw CliException.failed("cannot write " + output + ": " + describe(e));
      }
      invocation()
          .printNotice(
              "Wrote the private key to %s. Keep it outside the cluster: a backup cannot be restored without it. The public key is:"
                  .formatted(output));
      println(recipient);
      return ok();
    }
  }

  @Command(name = "backup", description = "Write an encrypted backup of the cluster state and keys")
  static final class Create extends ClientCommand {
    @Option(
        names = {"-o", "--output"},
        paramLabel = "FILE",
        required = true,
        description = "New file for the backup, or - for standard output")
    private String output = "";

    @Option(
        names = {"-r", "--recipient"},
        paramLabel = "KEY",
        description = "age public key to encrypt to, from 'skep backup keygen' (repeatable)")
    private List<String> recipients = new ArrayList<>();

    @Override
    public Integer call() {
      // Check this here, so that a private key is never sent by mistake.
      if (recipients.isEmpty() || !recipients.stream().allMatch(key -> key.startsWith("age1"))) {
        throw CliException.usage(
            "specify an age public key (age1...) with --recipient; to create one, run 'skep backup"
                + " keygen -o FILE'");
      }
      try {
        if (output.equals("-")) {
          writeToStandardOutput();
        } else {
          Path file = requireAbsent(invocation(), output);
          try (InputStream backup = download()) {
            writeNew(file, backup);
          }
          println("Wrote backup " + output + ".");
        }
      } catch (IOException e) {
        throw CliException.failed("cannot create backup " + output + ": " + describe(e));
      }
      findOmittedImages().ifPresent(warning -> invocation().printNotice("warning: " + warning));
      return ok();
    }

    private Optional<String> findOmittedImages() {
      try {
        Map<String, String> images = new HashMap<>();
        daemon().list("/services", ServiceView.class).stream()
            .filter(service -> !service.removing())
            .forEach(service -> images.put(service.name(), service.image()));
        return BackupView.omittedImages(images);
      } catch (CliException | DaemonException e) {
        // The backup is complete, so the command must not fail.
        return Optional.of(
            "pushed images are not saved, and the services that use them cannot be listed: "
                + e.getMessage());
      }
    }

    private void writeToStandardOutput() throws IOException {
      if (invocation().terminal()) {
        throw CliException.usage("cannot write a backup to a terminal; redirect the output");
      }
      try (InputStream backup = download()) {
        backup.transferTo(invocation().out());
      }
      if (invocation().out().checkError()) {
        throw new IOException("cannot write to standard output");
      }
    }

    private InputStream download() {
      return daemon()
          .download(
              recipients.stream()
                  .map(key -> "recipient=" + DaemonClient.encode(key))
                  .collect(Collectors.joining("&", "/backup?", "")));
    }
  }

  @Command(
      name = "verify",
      description = "Check that a cluster backup file is complete and can be decrypted")
  static final class Verify extends Subcommand implements Callable<Integer> {
    @Mixin private BackupFile file = new BackupFile();

    @Override
    public Integer call() {
      BackupCodec.Summary backup = file.verify(invocation());
      println("Cluster:   " + backup.cluster());
      println("Created:   " + backup.createdAt().truncatedTo(ChronoUnit.SECONDS));
      println(
          "Version:   " + backup.skepVersion() + " (feature level " + backup.featureLevel() + ")");
      println("Revision:  " + backup.revision());
      println("Nodes:     " + backup.nodes());
      println("Stacks:    " + backup.stacks());
      println("Services:  " + backup.services());
      println("Secrets:   " + backup.secrets());
      println("Configs:   " + backup.configs());
      println("The backup is valid.");
      return ok();
    }
  }

  @Command(
      name = "restore",
      description = "Start a cluster from a backup, with this node as its only manager")
  static final class Restore extends ClientCommand {
    @Mixin private BackupFile file = new BackupFile();
    @Mixin private NodeOptions node = new NodeOptions();

    @Option(
        names = "--reconnect-timeout",
        paramLabel = "DURATION",
        converter = DurationConverter.class,
        description = "How long to wait for workers before replacing their tasks (default: 1h)")
    private Duration reconnectTimeout = Duration.ofHours(1);

    @Option(names = "--force", description = "Restore even if a previous manager is still running")
    private boolean force;

    @Option(
        names = "--test",
        description =
            "Restore a copy that is drained, sends no notifications, and does not sync with Git")
    private boolean test;

    @Option(
        names = "--keep-tokens",
        description =
            "Accept the backup's tokens and sessions, including those that were revoked since")
    private boolean keepTokens;

    @Override
    public Integer call() throws IOException {
      String path =
          "/backup?advertiseAddress=%s&listenAddress=%s&dataPathAddress=%s&availability=%s&reconnectSeconds=%s&force=%s&test=%s&keepTokens=%s"
              .formatted(
                  DaemonClient.encode(node.advertise()),
                  DaemonClient.encode(node.listen()),
                  DaemonClient.encode(node.dataPath()),
                  DaemonClient.encode(node.availability()),
                  reconnectTimeout.toSeconds(),
                  force,
                  test,
                  keepTokens);
      try (InputStream content = file.open(invocation())) {
        printResult(RecordMapper.read(nodeClient().upload(path, content), RestoreView.class));
      }
      return ok();
    }

    private void printResult(RestoreView result) {
      println("Cluster restored: current node (" + result.nodeId() + ") is now a manager.\n");
      if (test) {
        println("This is a test. Do not reconnect the nodes of the original cluster to it.");
        println("To end the test, run 'skep swarm leave --force' on this node.");
        return;
      }
      if (!result.awaitedNodes().isEmpty()) {
        println("Waiting for these workers: " + String.join(", ", result.awaitedNodes()));
        println("Unless this node has a previous manager's address, run this command on each:\n");
        println("    skep swarm reconnect " + result.address() + "\n");
      }
      if (result.autolock()) {
        println(
            "Autolock is on, with the unlock key that the cluster had at the time of the backup.");
        println("Save that key before skepd restarts. To print it, run:\n");
        println("    skep swarm unlock-key\n");
      }
      if (!result.suspendedBackups().isEmpty()) {
        println("Scheduled backups are suspended. When the volumes are recovered, resume them:\n");
        result.suspendedBackups().forEach(name -> println("    skep backup run " + name));
        println("");
      }
      println("Changes made after the backup are lost.");
      println(
          keepTokens
              ? "Revoke any tokens that you revoked since then."
              : "All tokens have expired, and the join tokens are new. Create the tokens that you"
                  + " need again; 'skep token ls' lists them.");
      println("Remove any nodes that you removed since then.");
      println("Before you deploy, join any nodes again that you added since then.");
    }
  }
}
