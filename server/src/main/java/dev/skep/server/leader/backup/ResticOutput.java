package dev.skep.server.leader.backup;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Interprets the output of restic, which comes from a node that may be compromised. */
final class ResticOutput {
  static final String HOST_PREFIX = "skep-";
  static final String CLUSTER_FILE = "/cluster.age";
  private static final String VOLUMES = "/volumes/";

  private static final Pattern SAVED = Pattern.compile("(?m)^snapshot ([0-9a-f]{8}) saved$");
  private static final int MAX_ERROR_LENGTH = 300;
  private static final int MAX_ERROR_LINES = 2;

  /** The exit code of a backup that could not read all files. */
  private static final int INCOMPLETE = 3;

  private ResticOutput() {}

  /** Returns the path under which a target is stored in a snapshot. */
  static String pathOf(String target) {
    return target.equals(ScheduledBackup.CLUSTER_TARGET) ? CLUSTER_FILE : VOLUMES + target;
  }

  static Optional<String> savedSnapshot(String stdout) {
    return SAVED.matcher(stdout).results().map(match -> match.group(1)).findFirst();
  }

  /**
   * Returns the snapshots that skep created, oldest first.
   *
   * @throws VolumeException if the listing is invalid
   */
  static List<BackupSnapshotView> snapshots(String json) {
    try {
      return JsonReader.read(json).items().stream()
          .flatMap(item -> snapshot(item).stream())
          .sorted(Comparator.comparing(BackupSnapshotView::time))
          .toList();
    } catch (RuntimeException e) {
      throw new VolumeException(
          "restic's list of snapshots is invalid or too long; inspect the repository with restic",
          false);
    }
  }

  private static Optional<BackupSnapshotView> snapshot(Tree item) {
    String id = item.at("short_id").text();
    String host = item.at("hostname").text();
    String path = String.join(" ", item.at("paths").strings());
    if (!id.matches("[0-9a-f]{8}")
        || !host.matches(HOST_PREFIX + "[\\w.-]+")
        || !(path.equals(CLUSTER_FILE) || path.matches(VOLUMES + "[\\w.-]+"))) {
      return Optional.empty();
    }
    return Optional.of(
        new BackupSnapshotView(
            id,
            Instant.parse(item.at("time").text()),
            path.equals(CLUSTER_FILE)
                ? ScheduledBackup.CLUSTER_TARGET
                : path.substring(VOLUMES.length()),
            host.substring(HOST_PREFIX.length()),
            !item.at("tags").strings().contains("incomplete")));
  }

  /** Explains a failure without quoting any of the secrets. */
  static String describeFailure(ContainerRunner.Exit exit, Collection<String> secrets) {
    String output = exit.stderr();
    if (output.contains("wrong password or no key found")) {
      return "wrong repository password; set 'repository.secrets.password' to a secret that has the password with which the repository was created";
    }
    String summary = summarize(exit);
    for (String secret : secrets) {
      output = output.replace(secret, "(hidden)");
    }
    String excerpt =
        output
            .lines()
            .map(String::strip)
            .filter(line -> !line.isEmpty() && !line.startsWith("Is there a repository"))
            .limit(MAX_ERROR_LINES)
            .collect(Collectors.joining("; "));
    return excerpt.isEmpty()
        ? summary
        : summary + ": " + Strings.storedLine(excerpt, MAX_ERROR_LENGTH);
  }

  private static String summarize(ContainerRunner.Exit exit) {
    if (exit.stderr().contains("repository is already locked")) {
      return "the repository is locked; a lock expires 30 minutes after its process has ended";
    } else if (exit.stderr().contains("Host key verification failed")) {
      return "the server's host key is not in 'repository.knownHosts'";
    } else if (exit.stderr().contains("unable to start the sftp session")) {
      // restic can exit before it has printed the error message of ssh.
      return "the SSH connection failed; check the address, 'repository.knownHosts', and 'repository.secrets.sshKey'";
    }
    return switch (exit.code()) {
      case INCOMPLETE ->
          "the snapshot is incomplete; if files changed while they were read, add them to 'exclude', or set 'x-skep.backup.stop' on the service";
      case ContainerRunner.Exit.TIMED_OUT ->
          "restic timed out; check the repository's address and credentials, and the node's firewall";
      default -> "restic failed with exit code " + exit.code();
    };
  }
}
