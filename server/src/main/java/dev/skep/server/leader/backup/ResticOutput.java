package dev.skep.server.leader.backup;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.controllers.backup.SnapshotListing;
import dev.skep.controllers.backup.SnapshotListing.Marker;
import dev.skep.server.httpclient.HttpProxy;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Interprets the output of restic, which comes from a node that may be compromised. */
final class ResticOutput {
  static final String HOST_PREFIX = "skep-";
  static final String CLUSTER_FILE = "/cluster.age";
  static final String CLUSTER_TAG = "cluster=";
  static final String INSTANCE_TAG = "instance=";
  static final String RUN_TAG = "run=";
  static final String RESTORED_TAG = "restored";
  static final String INCONSISTENT_TAG = "inconsistent";
  private static final String TREE_TAG = "tree=";
  private static final String VOLUMES = "/volumes/";

  /** The path of a completion marker, which is followed by the ID of the complete snapshot. */
  private static final String MARKER = "/complete-";

  private static final String ID = "[0-9a-f]{8}";
  private static final String NAME = "[\\w.-]+";
  private static final String ON_VOLUME_DISK = "the repository is on the volume's file system";

  private static final Pattern SAVED = Pattern.compile("(?m)^snapshot ([0-9a-f]{8}) saved$");
  private static final Pattern LOCKED =
      Pattern.compile("repository is already locked (?:exclusively )?by PID \\d+ on (\\S*)");
  private static final int MAX_ERROR_LENGTH = 300;
  private static final int MAX_ERROR_LINES = 2;

  /** The exit code of a backup that could not read all files. */
  private static final int INCOMPLETE = 3;

  /** The exit code of a download that would fill the disk. It is the number of ENOSPC. */
  private static final int NO_SPACE = 28;

  /** The exit code of a restore under another ID mapping. It is EX_CONFIG of sysexits(3). */
  private static final int OTHER_OWNERS = 78;

  private ResticOutput() {}

  /** Returns the path under which a target is stored in a snapshot. */
  static String pathOf(String target) {
    return target.equals(ScheduledBackup.CLUSTER_TARGET) ? CLUSTER_FILE : VOLUMES + target;
  }

  /**
   * A snapshot for which restic has read all files.
   *
   * @param onVolumeDisk whether the repository is on the volume's file system
   */
  record Saved(String id, boolean onVolumeDisk) {}

  static Optional<Saved> savedSnapshot(String stdout) {
    return SAVED
        .matcher(stdout)
        .results()
        .findFirst()
        .map(match -> new Saved(match.group(1), stdout.startsWith(ON_VOLUME_DISK)));
  }

  /**
   * Returns the snapshots and markers that skep created.
   *
   * @throws VolumeException if the listing is invalid
   */
  static SnapshotListing listing(String json) {
    try {
      List<Tree> items =
          JsonReader.read(json).items().stream()
              .filter(item ->
                  idOf(item).matches(ID) && item.at("hostname").text().matches(HOST_PREFIX + NAME))
              .toList();
      List<Tree> snapshots =
          items.stream()
              .filter(
                  item -> pathOf(item).equals(CLUSTER_FILE) || pathOf(item).matches(VOLUMES + NAME))
              .toList();
      Map<Content, Set<String>> copies =
          snapshots.stream()
              .collect(
                  Collectors.groupingBy(
                      ResticOutput::contentOf,
                      Collectors.mapping(ResticOutput::idOf, Collectors.toSet())));
      List<Marker> markers =
          items.stream()
              .filter(item -> pathOf(item).matches(MARKER + ID))
              .map(item -> marker(item, copies))
              .toList();
      Set<String> complete =
          markers.stream().flatMap(it -> it.snapshots().stream()).collect(Collectors.toSet());
      return new SnapshotListing(
          snapshots.stream()
              .map(item -> snapshot(item, complete.contains(idOf(item))))
              // Volumes that are captured together have the same time, and restic lists them in any
              // order.
              .sorted(
                  Comparator.comparing(BackupSnapshotView::time)
                      .thenComparing(BackupSnapshotView::target)
                      .thenComparing(BackupSnapshotView::id))
              .toList(),
          markers);
    } catch (RuntimeException e) {
      throw new VolumeException(
          "restic's list of snapshots is invalid or too long; inspect the repository with restic",
          false);
    }
  }

  /**
   * Identifies a snapshot across {@code restic copy} and {@code restic tag}, which change its ID.
   *
   * @param original the short ID with which it was saved
   * @param tree the hash of its files, which {@code restic rewrite} and {@code restic repair}
   *     change
   */
  private record Content(String original, String tree) {}

  private static Content contentOf(Tree item) {
    String original = item.at("original").text();
    return new Content(
        original.isEmpty() ? idOf(item) : original.substring(0, idOf(item).length()),
        item.at("tree").text());
  }

  private static Marker marker(Tree item, Map<Content, Set<String>> copies) {
    Content marked = new Content(pathOf(item).substring(MARKER.length()), tagOf(item, TREE_TAG));
    return new Marker(
        idOf(item),
        backupOf(item),
        tagOf(item, CLUSTER_TAG),
        copies.getOrDefault(marked, Set.of()));
  }

  private static String backupOf(Tree item) {
    return item.at("hostname").text().substring(HOST_PREFIX.length());
  }

  private static BackupSnapshotView snapshot(Tree item, boolean complete) {
    String path = pathOf(item);
    return new BackupSnapshotView(
        idOf(item),
        Instant.parse(item.at("time").text()),
        path.equals(CLUSTER_FILE)
            ? ScheduledBackup.CLUSTER_TARGET
            : path.substring(VOLUMES.length()),
        backupOf(item),
        tagOf(item, CLUSTER_TAG),
        tagOf(item, INSTANCE_TAG),
        item.at("tags").strings().contains(RESTORED_TAG),
        complete,
        !item.at("tags").strings().contains(INCONSISTENT_TAG),
        tagOf(item, RUN_TAG));
  }

  private static String idOf(Tree item) {
    return item.at("short_id").text();
  }

  private static String pathOf(Tree item) {
    return String.join(" ", item.at("paths").strings());
  }

  private static String tagOf(Tree item, String prefix) {
    return item.at("tags").strings().stream()
        .filter(tag -> tag.matches(prefix + NAME))
        .map(tag -> tag.substring(prefix.length()))
        .findFirst()
        .orElse("");
  }

  /** Returns the hostname in the lock that blocked a command, or empty for any other failure. */
  static Optional<String> findLockHost(ContainerRunner.Exit exit) {
    return LOCKED.matcher(exit.stderr()).results().findFirst().map(match -> match.group(1));
  }

  /** Explains a failure without quoting any of the secrets. */
  static String describeFailure(ContainerRunner.Exit exit, Collection<String> secrets) {
    String output = exit.stderr();
    if (output.contains("wrong password or no key found")) {
      return "wrong repository password; set 'repository.secrets.password' to a secret that has the password with which the repository was created";
    }
    String summary = HttpProxy.explainOutput(output).orElseGet(() -> summarize(exit));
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
      return "the repository is locked by a client that may still be working; wait for that client or its node, or for the lock to expire 30 minutes after the client has ended";
    } else if (exit.stderr().contains("no matching ID found")) {
      return "another client has removed or rewritten the snapshot; run the backup again";
    } else if (exit.stderr().contains("Host key verification failed")) {
      return "the server's host key is not in 'repository.knownHosts'";
    } else if (exit.stderr().contains("unable to start the sftp session")) {
      // restic can exit before it has printed the error message of ssh.
      return "the SSH connection failed; check the address, 'repository.knownHosts', and 'repository.secrets.sshKey'";
    }
    return switch (exit.code()) {
      case INCOMPLETE ->
          "the snapshot is incomplete; if files changed while they were read, add them to 'exclude', or set 'x-skep.backup.stop' on the service";
      case OTHER_OWNERS ->
          "the restored files would have other owners; choose a node whose engine has the userns-remap setting and subordinate IDs of the snapshot";
      case NO_SPACE ->
          "the disk has too little free space for the snapshot; free space, or choose another node";
      case ContainerRunner.Exit.TIMED_OUT ->
          "restic timed out; check the repository's address and credentials, and the node's firewall";
      default -> "restic failed with exit code " + exit.code();
    };
  }
}
