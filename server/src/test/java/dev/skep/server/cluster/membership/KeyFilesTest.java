package dev.skep.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.UnlockKey;
import dev.skep.server.DiskScan;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.pki.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyFilesTest {
  private static final Id NODE = new Id(1, 2);
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final TestCertificateAuthority CA = new TestCertificateAuthority(new Id(3, 4));
  private static final Credentials MANAGER = CA.credentials(NODE, Role.MANAGER);
  private static final Credentials WORKER = CA.credentials(NODE, Role.WORKER);
  private static final ClusterKey CLUSTER_KEY = ClusterKey.generate(RANDOM);
  private static final Map<String, UnlockKey> UNLOCK_KEYS =
      Map.of("old", UnlockKey.generate(RANDOM), "new", UnlockKey.generate(RANDOM));
  private static final DiskScan SCAN =
      new DiskScan()
          .secret("node key", MANAGER.key())
          .secret("cluster key", CLUSTER_KEY.secret().toArray())
          .secret("old unlock key", unlockKey("old").secret().toArray())
          .secret("new unlock key", unlockKey("new").secret().toArray());

  private final Path directory;
  private final KeyFiles files;

  KeyFilesTest(@TempDir Path directory) {
    this.directory = directory;
    this.files = new KeyFiles(directory);
  }

  private static UnlockKey unlockKey(String name) {
    return Objects.requireNonNull(UNLOCK_KEYS.get(name));
  }

  /** Returns the keys for the setting {@code off}, {@code old} or {@code new}. */
  private static ManagerKeys keys(String setting) {
    return new ManagerKeys(CLUSTER_KEY, Optional.ofNullable(UNLOCK_KEYS.get(setting)));
  }

  /** Simulates a restart, and asserts which key the files need and that they are intact. */
  private KeyFiles restartExpecting(String setting) throws IOException {
    KeyFiles restarted = new KeyFiles(directory);
    restarted.cleanUp();
    assertThat(restarted.lockedManager().isPresent()).isEqualTo(!setting.equals("off"));
    if (!setting.equals("off")) {
      assertThat(SCAN.findIn(directory)).isEmpty();
      assertThatThrownBy(restarted::clusterKey).hasMessageContaining("is locked");
      assertThat(restarted.unlock(unlockKey(setting.equals("old") ? "new" : "old"))).isFalse();
      assertThat(restarted.unlock(unlockKey(setting))).isTrue();
    }
    assertThat(restarted.credentials()).isEqualTo(MANAGER);
    assertThat(restarted.clusterKey()).isEqualTo(CLUSTER_KEY);
    return restarted;
  }

  @ParameterizedTest(name = "{0} to {1}, crash while writing {2}")
  @CsvSource({
    "off, new, node.pem, off",
    "off, new, cluster.key, off",
    "old, new, cluster.key, old",
    "old, off, cluster.key, old",
    "old, off, node.pem, off"
  })
  void interruptedChangeLeavesUsableFilesAndCompletesLater(
      String before, String after, String file, String afterCrash) throws IOException {
    files.create(directory, MANAGER, keys(before));
    Path temporary = directory.resolve(file + ".next");
    Files.createDirectories(temporary.resolve("blocks the write"));
    assertThatThrownBy(() -> files.save(keys(after))).isInstanceOf(IOException.class);
    AtomicFile.deleteTree(temporary);
    Files.writeString(temporary, MANAGER.text() + CLUSTER_KEY.text());

    restartExpecting(afterCrash).save(keys(after));

    restartExpecting(after);
    assertThat(SCAN.findIn(directory)).hasSize(after.equals("off") ? 2 : 0);
  }

  @Test
  void renewedCredentialsStayEncrypted() throws IOException {
    files.create(directory, CA.credentials(NODE, Role.MANAGER), keys("old"));
    files.save(MANAGER);
    restartExpecting("old");
  }

  @Test
  void workerIsNotLockedAfterInterruptedPromotionOrDemotion() throws IOException {
    files.create(directory, WORKER, null);
    files.save(keys("old"));
    assertRestartsAsWorker();

    files.save(MANAGER);
    restartExpecting("old");

    files.save(WORKER);
    assertRestartsAsWorker();
  }

  private void assertRestartsAsWorker() throws IOException {
    KeyFiles restarted = new KeyFiles(directory);
    assertThat(restarted.lockedManager()).isEmpty();
    assertThat(restarted.credentials()).isEqualTo(WORKER);
    assertThat(SCAN.findIn(directory)).isEmpty();
  }

  @Test
  void corruptFileIsNotReportedAsWrongKey() throws IOException {
    files.create(directory, MANAGER, keys("old"));
    Path file = directory.resolve("cluster.key");
    SealedValue good = Pem.sealedValue(Files.readString(file)).orElseThrow();
    Files.writeString(
        file,
        Pem.of(
            new SealedValue(
                good.clusterKey(), good.wrappedKey(), good.nonce(), good.wrappedKey())));

    assertThatThrownBy(() -> new KeyFiles(directory).unlock(unlockKey("old")))
        .hasMessageStartingWith(file + " is corrupt");
  }
}
