package dev.skep.server.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.MemberRecord.RaftPeer;
import dev.skep.server.cluster.membership.enrollment.MemberAddresses;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberFilesTest {
  private static final Id NODE = new Id(1, 2);
  private static final MemberRecord RECORD =
      MemberAddresses.record(
              new HostPort("10.0.0.1", 2377),
              true,
              new HostPort("0.0.0.0", 2377),
              new HostPort("0.0.0.0", 2378),
              "")
          .withManagers(List.of(new ManagerAddress(NODE, "10.0.0.1:2377")))
          .withPeers(List.of(new RaftPeer(NODE, "10.0.0.1:2378", Instant.EPOCH)));

  private final Path data;
  private final MemberFiles files;
  private final Credentials credentials =
      new TestCertificateAuthority(new Id(3, 4)).credentials(NODE, Role.MANAGER);
  private final ClusterKey key = ClusterKey.generate(new SecureRandom());
  private final ManagerKeys keys = new ManagerKeys(key, Optional.empty());

  MemberFilesTest(@TempDir Path data) {
    this.data = data;
    this.files = new MemberFiles(data);
  }

  @BeforeEach
  void cleanUp() throws IOException {
    files.cleanUp();
  }

  @Test
  void linkPointsToMemberDirectoryAndCanBeRecreated() throws IOException {
    files.create(RECORD, credentials, keys, null);
    Path link = data.resolve("identity");
    files.createLink(link);
    files.createLink(link);
    assertThat(link.resolve("node.pem")).exists();
    files.remove();
    assertThat(link.resolve("node.pem")).doesNotExist();
  }

  @Test
  void readsBackWrittenFiles() throws IOException {
    files.create(RECORD, credentials, keys, null);

    MemberFiles reopened = new MemberFiles(data);
    reopened.cleanUp();
    assertThat(reopened.isMember()).isTrue();
    assertThat(reopened.record()).isEqualTo(RECORD);
    assertThat(reopened.credentials()).isEqualTo(credentials);
    assertThat(reopened.clusterKey()).isEqualTo(key);
    assertThat(reopened.bootstrapRecord()).isEmpty();
  }

  @Test
  void keyFilesAreReadableOnlyByOwner() throws IOException {
    files.create(RECORD, credentials, keys, null);

    for (String name : List.of("member/node.pem", "member/cluster.key")) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(data.resolve(name))))
          .isEqualTo("rw-------");
    }
  }

  @Test
  void cleanUpRemovesDirectoriesLeftByCrash() throws IOException {
    Files.createDirectories(data.resolve("member.next/store"));
    Files.createDirectories(data.resolve("member.removed.7/store"));
    Files.writeString(data.resolve("member.removed.7/store/log"), "old");

    files.cleanUp();

    assertThat(files.isMember()).isFalse();
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void removeDeletesAllFiles() throws IOException {
    files.create(RECORD, credentials, keys, null);

    files.remove();

    assertThat(files.isMember()).isFalse();
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void persistsJoinAttemptUntilJoinCompletes() throws IOException {
    JoinAttempt attempt = JoinAttempt.of(JoinRequest.of("10.0.0.9", "token"));
    files.save(attempt);

    assertThat(new MemberFiles(data).joinAttempt()).contains(attempt);
    assertThat(attempt.toString()).doesNotContain("token").doesNotContain("PRIVATE");
    files.create(RECORD, credentials, null, null);
    assertThat(files.joinAttempt()).isEmpty();
  }

  @Test
  void deletingManagerFilesRemovesStoreAndClusterKey() throws IOException {
    files.create(RECORD, credentials, keys, null);
    Files.createDirectories(files.store());

    files.deleteManagerFiles();

    assertThat(files.store()).doesNotExist();
    assertThatThrownBy(files::clusterKey).isInstanceOf(IOException.class);
    assertThat(files.isMember()).isTrue();
  }

  private interface Damage {
    void applyTo(Path file, byte[] content) throws IOException;
  }

  private interface FileLoader {
    Object load(MemberFiles files) throws IOException;
  }

  @Test
  void errorIdentifiesMissingOrCorruptFile() throws IOException {
    Map<String, FileLoader> loaders =
        Map.of(
            "node.json", MemberFiles::record,
            "node.pem", MemberFiles::credentials,
            "cluster.key", MemberFiles::clusterKey);
    Map<String, Damage> damages =
        Map.of(
            "missing", (file, content) -> Files.delete(file),
            "empty", (file, content) -> Files.write(file, new byte[0]),
            "half",
                (file, content) -> Files.write(file, Arrays.copyOf(content, content.length / 2)),
            "zeros", (file, content) -> Files.write(file, new byte[content.length]),
            "flipped",
                (file, content) -> {
                  content[content.length / 2] ^= (byte) 0x80;
                  Files.write(file, content);
                });
    files.create(RECORD, credentials, keys, null);
    for (String name : loaders.keySet()) {
      Path file = data.resolve("member").resolve(name);
      byte[] good = Files.readAllBytes(file);
      for (Map.Entry<String, Damage> damage : damages.entrySet()) {
        damage.getValue().applyTo(file, good.clone());
        assertThatThrownBy(() -> loaders.get(name).load(files))
            .as(name + " " + damage.getKey())
            .isInstanceOf(IOException.class)
            .hasMessageMatching("(?s).*" + name + " .{10,}");
      }
      Files.write(file, good);
      assertThat(loaders.get(name).load(files)).isNotNull();
    }
  }
}
