package dev.skep.server.cluster.membership;

import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.UnlockKey;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.store.atomix.StoreRebuild;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Manages the cluster membership files in the data directory. They are stored in a single directory
 * that is created and removed by an atomic rename, so a crash never leaves an incomplete set of
 * files.
 *
 * <p>With autolock, a manager's keys are encrypted. Only the instance that saved or {@linkplain
 * #unlock unlocked} them can read them.
 */
public final class MemberFiles {
  private static final String MEMBER_DIRECTORY = "member";
  private static final String STAGING_DIRECTORY = "member.next";
  private static final String REMOVED_DIRECTORY_PREFIX = "member.removed";
  private static final String JOIN_ATTEMPT_FILE = "joining.json";
  private static final String RECORD_FILE = "node.json";
  private static final String BOOTSTRAP_FILE = "bootstrap.json";
  private static final String STORE_DIRECTORY = "store";

  /** Holds one decimal number. Earlier releases read it, so its name and format never change. */
  private static final String FEATURE_LEVEL_FILE = "feature-level";

  private final Path root;
  private final Path member;
  private final KeyFiles keyFiles;

  /**
   * Creates an accessor for the membership files.
   *
   * @param root the data directory, which must exist
   */
  public MemberFiles(Path root) {
    this.root = root;
    this.member = root.resolve(MEMBER_DIRECTORY);
    this.keyFiles = new KeyFiles(member);
  }

  /**
   * Creates a symbolic link to the membership directory, so that CLI commands can find it even when
   * skepd is not running. The link reveals nothing to users who cannot read the data directory.
   *
   * @param link the path of the link, which is replaced if it exists
   */
  public void createLink(Path link) throws IOException {
    Path staging = link.resolveSibling(link.getFileName() + ".next");
    Files.deleteIfExists(staging);
    Files.createSymbolicLink(staging, member.toAbsolutePath());
    Files.move(staging, link, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Removes the files left behind by operations that were interrupted by a crash. */
  public void cleanUp() throws IOException {
    AtomicFile.deleteTree(root.resolve(STAGING_DIRECTORY));
    try (Stream<Path> all = Files.list(root)) {
      List<Path> removed =
          all.filter(path -> path.getFileName().toString().startsWith(REMOVED_DIRECTORY_PREFIX))
              .toList();
      for (Path path : removed) {
        AtomicFile.deleteTree(path);
      }
    }
    AtomicFile.deleteTemporary(root.resolve(JOIN_ATTEMPT_FILE));
    if (isMember()) {
      keyFiles.cleanUp();
      deleteJoinAttempt();
    }
  }

  public boolean isMember() {
    return Files.isDirectory(member);
  }

  /**
   * Atomically creates the membership files.
   *
   * @param keys the keys of a manager, or null for a worker
   * @param bootstrapRecord the bootstrap record of a new cluster, or null when joining an existing
   *     cluster
   */
  public void create(
      MemberRecord record,
      Credentials credentials,
      @Nullable ManagerKeys keys,
      @Nullable BootstrapRecord bootstrapRecord)
      throws IOException {
    create(record, credentials, keys, bootstrapRecord, _ -> {});
  }

  /** Writes the files of a Raft store. */
  @FunctionalInterface
  public interface StoreWriter {
    /** Creates the store in a directory that does not exist yet. */
    void write(Path directory) throws IOException;
  }

  /** Atomically creates the membership files together with an initial Raft store. */
  public void create(
      MemberRecord record,
      Credentials credentials,
      @Nullable ManagerKeys keys,
      @Nullable BootstrapRecord bootstrapRecord,
      StoreWriter store)
      throws IOException {
    Path staging = root.resolve(STAGING_DIRECTORY);
    AtomicFile.deleteTree(staging);
    AtomicFile.directory(staging);
    try {
      store.write(staging.resolve(STORE_DIRECTORY));
      writeJson(staging.resolve(RECORD_FILE), record);
      keyFiles.create(staging, credentials, keys);
      if (bootstrapRecord != null) {
        writeJson(staging.resolve(BOOTSTRAP_FILE), bootstrapRecord);
      }
    } catch (IOException | RuntimeException e) {
      AtomicFile.deleteTree(staging);
      throw e;
    }
    AtomicFile.rename(staging, member);
    deleteJoinAttempt();
  }

  /**
   * Atomically removes the membership files. After a crash, the membership is either intact or
   * fully removed.
   */
  public void remove() throws IOException {
    if (isMember()) {
      Path removed = root.resolve(REMOVED_DIRECTORY_PREFIX + "." + System.nanoTime());
      AtomicFile.rename(member, removed);
      keyFiles.lock();
      AtomicFile.deleteTree(removed);
    }
    deleteJoinAttempt();
  }

  public MemberRecord record() throws IOException {
    return readJson(member.resolve(RECORD_FILE), MemberRecord.class);
  }

  public void save(MemberRecord record) throws IOException {
    writeJson(member.resolve(RECORD_FILE), record);
  }

  public Credentials credentials() throws IOException {
    return keyFiles.credentials();
  }

  public void save(Credentials credentials) throws IOException {
    keyFiles.save(credentials);
  }

  public ClusterKey clusterKey() throws IOException {
    return keyFiles.clusterKey();
  }

  /** Saves the cluster key, and encrypts this node's keys if and only if there is an unlock key. */
  public void save(ManagerKeys keys) throws IOException {
    keyFiles.save(keys);
  }

  /** Returns the identity of this node if it is a manager whose keys have not been unlocked. */
  public Optional<NodeIdentity> lockedManager() throws IOException {
    return keyFiles.lockedManager();
  }

  /**
   * Makes the keys of a locked manager readable through this instance. No file is changed.
   *
   * @return false if the unlock key is wrong
   * @throws IOException if a file is corrupt; the message names the file
   */
  public boolean unlock(UnlockKey key) throws IOException {
    return keyFiles.unlock(key);
  }

  /**
   * Deletes the Raft store after this manager has been removed from the Raft cluster. The data must
   * never be reused.
   */
  public void deleteStore() throws IOException {
    StoreRebuild.deleteStore(store());
  }

  /** Deletes the manager-only files after this node has been demoted to a worker. */
  public void deleteManagerFiles() throws IOException {
    keyFiles.deleteClusterKey();
    Files.deleteIfExists(member.resolve(BOOTSTRAP_FILE));
    Files.deleteIfExists(lastQuorum());
    deleteStore();
  }

  public Optional<BootstrapRecord> bootstrapRecord() throws IOException {
    Path file = member.resolve(BOOTSTRAP_FILE);
    return Files.exists(file)
        ? Optional.of(readJson(file, BootstrapRecord.class))
        : Optional.empty();
  }

  public void deleteBootstrapRecord() throws IOException {
    Files.deleteIfExists(member.resolve(BOOTSTRAP_FILE));
  }

  public Optional<JoinAttempt> joinAttempt() throws IOException {
    Path file = root.resolve(JOIN_ATTEMPT_FILE);
    return Files.exists(file) ? Optional.of(readJson(file, JoinAttempt.class)) : Optional.empty();
  }

  public void save(JoinAttempt attempt) throws IOException {
    writeJson(root.resolve(JOIN_ATTEMPT_FILE), attempt);
  }

  public void deleteJoinAttempt() throws IOException {
    Files.deleteIfExists(root.resolve(JOIN_ATTEMPT_FILE));
  }

  /**
   * Returns the feature level that skepd must support to use these files.
   *
   * @throws IOException if the file is unreadable or corrupt; the message names the file
   */
  public int featureLevel() throws IOException {
    Path file = member.resolve(FEATURE_LEVEL_FILE);
    return Files.exists(file) ? readJson(file, Integer.class) : FeatureLevel.INITIAL;
  }

  /** Saves the cluster's feature level if it is higher than the saved one. */
  public void raiseFeatureLevel(int level) throws IOException {
    if (level > featureLevel()) {
      writeJson(member.resolve(FEATURE_LEVEL_FILE), level);
    }
  }

  /** Returns the directory of the Raft store. */
  public Path store() {
    return member.resolve(STORE_DIRECTORY);
  }

  /** Returns the file whose modification time is when this manager last had a quorum. */
  public Path lastQuorum() {
    return member.resolve("last-quorum");
  }

  /** Returns the file in which the agent persists its assignments. */
  public Path assignments() {
    return member.resolve("assignments");
  }

  /** Deletes the persisted assignments so that this node does not run them. */
  public void deleteAssignments() throws IOException {
    Files.deleteIfExists(assignments());
  }

  private static void writeJson(Path file, Object value) throws IOException {
    AtomicFile.write(file, ApiCodec.encode(value).getBytes(StandardCharsets.UTF_8));
  }

  private static <T> T readJson(Path file, Class<T> type) throws IOException {
    String text = AtomicFile.read(file);
    try {
      return ApiCodec.decode(text, type);
    } catch (IllegalArgumentException e) {
      throw new IOException(file + " is corrupt: " + e.getMessage(), e);
    }
  }
}
