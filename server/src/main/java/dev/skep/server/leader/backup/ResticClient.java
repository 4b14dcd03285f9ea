package dev.skep.server.leader.backup;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.BackupTargets;
import dev.skep.controllers.backup.SnapshotListing;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.store.SecretText;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/**
 * Runs the commands of {@code restic.sh} on one node. All methods block and throw {@link
 * VolumeException}.
 *
 * @param cluster provides the credentials
 * @param backup the backup whose repository and image are used
 * @param node the connection to the node
 * @param operation determines the container's name, so that a repeated step stops its predecessor
 */
public record ResticClient(
    ClusterAccess cluster, ScheduledBackup backup, NodeVolumes node, Id operation) {
  /** Timeout of commands that transfer no volume data. restic itself retries for 15 minutes. */
  private static final Duration SHORT_TIMEOUT = Duration.ofMinutes(2);

  /** Timeout for listing snapshots, which takes one request for each. */
  private static final Duration LIST_TIMEOUT = Duration.ofMinutes(3);

  private static final String REPOSITORY = "/repository";
  private static final String SCRATCH = "/scratch";
  private static final String REFERENCE = "/reference";

  /** The format of {@code restic backup --time}, which uses the container's time zone. */
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  static final String SCRIPT = loadScript();
  private static final Map<String, String> SECRET_VARIABLES =
      Map.of(
          "password",
          "RESTIC_PASSWORD",
          "accessKeyId",
          "AWS_ACCESS_KEY_ID",
          "secretAccessKey",
          "AWS_SECRET_ACCESS_KEY",
          "sshKey",
          "SSH_KEY");

  private static String loadScript() {
    try (InputStream in =
        Objects.requireNonNull(ResticClient.class.getResourceAsStream("restic.sh"))) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the snapshots and markers that any cluster has saved in the repository. */
  public SnapshotListing list() {
    return list(LIST_TIMEOUT);
  }

  /** Deletes snapshots, but not their data, so that the exclusive lock is short. */
  public void forget(List<String> ids) {
    restic(
        Stream.concat(Stream.of("forget"), ids.stream()).toList(),
        List.of(),
        Bytes.EMPTY,
        SHORT_TIMEOUT);
  }

  SnapshotListing list(Duration timeout) {
    return ResticOutput.listing(restic(List.of("snapshots"), List.of(), Bytes.EMPTY, timeout));
  }

  /**
   * Checks the credentials, creates the repository if there is none, and removes expired locks.
   *
   * @throws RepositoryLockedException if an exclusive lock remains
   */
  void open() {
    restic(List.of("open"), List.of(), Bytes.EMPTY, SHORT_TIMEOUT);
  }

  /** Stops the operation's container on the node, and removes the locks that it has left. */
  void unlock() {
    restic(List.of("unlock"), List.of(), Bytes.EMPTY, SHORT_TIMEOUT);
  }

  /**
   * Saves a volume in place, and fails if it does not exist.
   *
   * @param consistent whether no container can write to it
   */
  ResticOutput.Saved saveVolume(String name, boolean consistent, Duration timeout) {
    return save(
        backupCommand(cluster.store().state(), name, consistent),
        List.of(Mount.of(Mount.Type.VOLUME, name, ResticOutput.pathOf(name), true)),
        Bytes.EMPTY,
        timeout);
  }

  /**
   * Saves the capture of a volume under the volume's path, and with the time of the capture.
   *
   * @param state a state in which the captured instance is bound
   */
  ResticOutput.Saved saveCapture(
      ClusterState state, String name, RunCaptures.Capture capture, Duration timeout) {
    List<String> arguments = backupCommand(state, name, true);
    arguments.add("--time=" + TIME.format(capture.time()));
    return save(
        arguments,
        List.of(
            Mount.of(Mount.Type.BIND, capture.directory(), ResticOutput.pathOf(name), true),
            // The reference keeps a prune from deleting the volume, and its capture with it.
            Mount.of(Mount.Type.VOLUME, name, REFERENCE, true)),
        Bytes.EMPTY,
        timeout);
  }

  private List<String> backupCommand(ClusterState state, String name, boolean consistent) {
    List<String> arguments = new ArrayList<>(List.of("backup", ResticOutput.pathOf(name)));
    arguments.add(
        "--tag=" + ResticOutput.INSTANCE_TAG + BackupTargets.instanceOf(state, name, node.id()));
    arguments.add("--tag=" + ResticOutput.RUN_TAG + operation);
    if (state.volumeByName(name).map(Volume::restore).isPresent()) {
      arguments.add("--tag=" + ResticOutput.RESTORED_TAG);
    }
    // Without --force, restic skips a file whose metadata is as in the previous snapshot. A write
    // through mmap can leave all of it unchanged, and a new capture reuses inode numbers.
    arguments.add(consistent ? "--force" : "--tag=" + ResticOutput.INCONSISTENT_TAG);
    backup.spec().exclude().forEach(pattern -> arguments.add("--exclude=" + pattern));
    return arguments;
  }

  /** Encrypts and saves the cluster state. */
  ResticOutput.Saved saveCluster(Backup content) {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    ByteArrayOutputStream archive = new ByteArrayOutputStream();
    try (TarArchiveOutputStream tar = new TarArchiveOutputStream(archive)) {
      new BackupEncryption(backup.spec().recipients()).write(content, Channels.newChannel(file));
      TarArchiveEntry entry = new TarArchiveEntry(ResticOutput.CLUSTER_FILE);
      entry.setSize(file.size());
      tar.putArchiveEntry(entry);
      file.writeTo(tar);
      tar.closeArchiveEntry();
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new VolumeException("cannot encrypt the cluster state: " + e.getMessage(), false);
    }
    return save(
        List.of("backup", ResticOutput.CLUSTER_FILE),
        List.of(),
        Bytes.of(archive.toByteArray()),
        backup.spec().timeout());
  }

  private ResticOutput.Saved save(
      List<String> arguments, List<Mount> mounts, Bytes archive, Duration timeout) {
    return ResticOutput.savedSnapshot(restic(arguments, mounts, archive, timeout))
        .orElseThrow(() -> node.failure("restic did not report a snapshot", false));
  }

  /** Adds the markers that record that snapshots are complete. This needs no exclusive lock. */
  void markComplete(List<SavedSnapshot> snapshots) {
    restic(
        Stream.concat(Stream.of("mark"), snapshots.stream().map(SavedSnapshot::id)).toList(),
        List.of(),
        Bytes.EMPTY,
        backup.spec().timeout());
  }

  /** Deletes snapshots, and the data that only they refer to. */
  void prune(List<String> ids) {
    restic(
        Stream.concat(Stream.of("prune"), ids.stream()).toList(),
        List.of(),
        Bytes.EMPTY,
        backup.spec().timeout());
  }

  /**
   * Restores a snapshot into a scratch volume if the node has room for it, and compares the files.
   * The volume is anonymous, so the engine deletes it with the container, even after a crash.
   */
  void verify(SavedSnapshot snapshot) {
    restic(
        List.of("verify", snapshot.id(), SCRATCH),
        List.of(Mount.of(Mount.Type.VOLUME, "", SCRATCH, false)),
        Bytes.EMPTY,
        backup.spec().timeout());
  }

  /**
   * Writes a snapshot to the staging volume, verifies the files, and flushes them to disk. It fails
   * if the node has no room for them, or if its disk fills up in the meantime.
   */
  void download(VolumeRestore restore) {
    String path = "/restore" + ResticOutput.pathOf(restore.source());
    restic(
        List.of("restore", restore.snapshot(), path),
        List.of(Mount.of(Mount.Type.VOLUME, restore.stagingVolume(), path, false)),
        Bytes.EMPTY,
        backup.spec().timeout());
  }

  /** Exchanges the data of the volume and the staging volume, unless that has already happened. */
  void exchange(VolumeRestore restore, StoredVolume volume) {
    String suffix = "/" + restore.volume() + "/_data";
    if (!volume.mountpoint().endsWith(suffix)) {
      throw node.failure(
          "the engine stores volume " + restore.volume() + " in an unknown layout", false);
    }
    String root = volume.mountpoint().substring(0, volume.mountpoint().length() - suffix.length());
    ContainerRunner.Exit exit =
        run(
            List.of(
                "exchange",
                "/engine/" + restore.volume(),
                "/engine/" + restore.stagingVolume(),
                restore.id().toString()),
            Map.of(),
            List.of(Mount.of(Mount.Type.BIND, root, "/engine", false)),
            Bytes.EMPTY,
            LIST_TIMEOUT);
    if (exit.code() != 0) {
      // Higher codes mean that the script was interrupted, in which case it must be repeated.
      throw node.failure(
          "cannot exchange the data: " + exit.stderr().strip(),
          exit.code() == ContainerRunner.Exit.TIMED_OUT || exit.code() > 128);
    }
  }

  private String restic(
      List<String> arguments, List<Mount> volumes, Bytes archive, Duration timeout) {
    BackupSpec.Repository repository = backup.spec().repository();
    ClusterState state = cluster.store().state();
    Map<String, String> secrets = secrets(state);
    Map<String, String> environment = new HashMap<>(secrets);
    environment.put("RESTIC_REPOSITORY", repository.isDirectory() ? REPOSITORY : repository.url());
    environment.put("AWS_DEFAULT_REGION", repository.region());
    environment.put("CA", repository.ca());
    environment.put("KNOWN_HOSTS", repository.knownHosts());
    environment.put("SNAPSHOT_HOST", ResticOutput.HOST_PREFIX + backup.meta().name());
    environment.put("SNAPSHOT_TAG", ResticOutput.CLUSTER_TAG + state.cluster().orElseThrow().id());
    List<Mount> mounts = new ArrayList<>(volumes);
    if (repository.isDirectory()) {
      mounts.add(Mount.of(Mount.Type.BIND, repository.url(), REPOSITORY, false));
    }
    ContainerRunner.Exit exit = run(arguments, environment, mounts, archive, timeout);
    if (exit.code() != 0) {
      VolumeException failure =
          node.failure(ResticOutput.describeFailure(exit, secrets.values()), false);
      throw ResticOutput.findLockHost(exit)
          .<VolumeException>map(host -> new RepositoryLockedException(failure, host))
          .orElse(failure);
    }
    return exit.stdout();
  }

  private Map<String, String> secrets(ClusterState state) {
    BackupTargets.findMissingSecret(state, backup.spec())
        .ifPresent(message -> {
          throw new VolumeException(message, false);
        });
    Map<String, String> variables = new HashMap<>();
    backup
        .spec()
        .repository()
        .secrets()
        .forEach((key, name) -> {
          String text =
              cluster
                  .readSecret(name)
                  .flatMap(SecretText::of)
                  .filter(it -> !it.isEmpty())
                  .orElseThrow(() -> new VolumeException(SecretText.describeInvalid(name), false));
          variables.put(Objects.requireNonNull(SECRET_VARIABLES.get(key)), text);
        });
    return variables;
  }

  private ContainerRunner.Exit run(
      List<String> arguments,
      Map<String, String> environment,
      List<Mount> mounts,
      Bytes archive,
      Duration timeout) {
    String image = backup.spec().image();
    List<RegistryCredentials> login =
        RegistryLogin.candidates(
                image, List.of(), cluster.store().state().cluster().orElseThrow().logins())
            .stream()
            .map(it -> new RegistryCredentials(cluster.decrypt(it.credentials()), it.describe()))
            .toList();
    node.run(store -> store.containers().pullIfMissing(image, login));
    List<String> command =
        Stream.concat(Stream.of("sh", "-c", SCRIPT, "sh"), arguments.stream()).toList();
    ContainerRunner.Request request =
        new ContainerRunner.Request(
            containerName(operation),
            new LockOwner(node.id(), operation).hostname(),
            image,
            command,
            environment,
            mounts,
            archive,
            timeout);
    return node.get(store -> store.containers().run(request));
  }

  static String containerName(Id operation) {
    return ContainerRunner.BACKUP_PREFIX + operation;
  }
}
