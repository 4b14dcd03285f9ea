package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.value.Kind;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the files and errors of the {@code skep backup} commands. */
class CliBackupTest {
  /** The size of an encrypted chunk of an age file. */
  private static final int CHUNK_BYTES = 64 * 1024 + 16;

  private final Path directory;
  private final CliFixture cli;
  private final String recipient;

  CliBackupTest(@TempDir Path directory) {
    this.directory = directory;
    this.cli = new CliFixture(directory);
    this.recipient = cli.runOk("backup", "keygen", "-o", "key").strip();
  }

  @AfterEach
  void close() {
    cli.close();
  }

  /** Creates a backup that spans several chunks. */
  private byte[] createBackup() throws IOException {
    cli.write("content", "x".repeat(3 * CHUNK_BYTES));
    cli.runOk("secret", "create", "large", "content");
    cli.runOk("backup", "create", "-r", recipient, "-o", "backup");
    return Files.readAllBytes(directory.resolve("backup"));
  }

  private void assertFails(String message, String... arguments) {
    CliResult result = cli.skep(arguments);
    assertThat(result.code()).isNotZero();
    assertThat(result.err()).contains(message).doesNotContain("AGE-SECRET-KEY-1Q");
  }

  @Test
  void everyRecipientCanVerifyABackup() throws IOException {
    String second = cli.runOk("backup", "keygen", "-o", "second").strip();

    cli.runOk("backup", "create", "-r", recipient, "-r", second, "-o", "backup");

    for (String key : List.of("key", "second")) {
      assertThat(cli.runOk("backup", "verify", "-i", key, "backup"))
          .contains("Nodes:     2", "The backup is valid.");
    }
    for (String file : List.of("key", "backup")) {
      assertThat(Files.getPosixFilePermissions(directory.resolve(file)))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
  }

  @Test
  void damagedBackupIsRejected() throws IOException {
    byte[] backup = createBackup();
    String text = new String(backup, StandardCharsets.ISO_8859_1);
    int payload = text.indexOf('\n', text.indexOf("\n---") + 1) + 1 + 16;
    List<byte[]> damaged = new ArrayList<>();
    for (int length :
        List.of(0, 30, payload - 16, payload, payload + CHUNK_BYTES, backup.length - 1)) {
      damaged.add(Arrays.copyOf(backup, length));
    }
    damaged.add(Arrays.copyOf(backup, backup.length + 1));
    backup[backup.length / 2] ^= 1;
    damaged.add(backup);

    for (byte[] content : damaged) {
      Files.write(directory.resolve("bad"), content);
      assertFails("cannot use backup bad: ", "backup", "verify", "-i", "key", "bad");
      assertFails("cannot use backup bad: ", "backup", "restore", "-i", "key", "bad");
    }
  }

  @Test
  void wrongIdentityIsRejected() throws IOException {
    createBackup();
    cli.runOk("backup", "keygen", "-o", "other");
    cli.write("public", recipient);
    cli.write("damaged", "AGE-SECRET-KEY-1QQQQ");

    assertFails("not encrypted to the key in other", "backup", "restore", "-i", "other", "backup");
    assertFails("contains no age private key", "backup", "verify", "-i", "public", "backup");
    assertFails("is damaged", "backup", "verify", "-i", "damaged", "backup");
    assertFails("no such file", "backup", "verify", "-i", "missing", "backup");
  }

  @Test
  void restoreUploadsTheWholeStateAndMentionsTheUnlockKey() throws IOException {
    cli.runOk("swarm", "update", "--autolock");
    createBackup();
    List<Resource> blobs = cli.manager().cluster().store().state().resources(Kind.BLOB).toList();
    cli.runOk("swarm", "leave", "--force");

    assertThat(cli.runOk("backup", "restore", "-i", "key", "backup"))
        .contains("is now a manager", "skep swarm unlock-key", "All tokens have expired");
    assertThat(cli.manager().restoreRequest().keepTokens()).isFalse();
    assertThat(cli.manager().restored().state().resources(Kind.BLOB))
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(blobs);
  }

  @Test
  void testRestoreDrainsTheNodeAndDoesNotAskForTheWorkers() throws IOException {
    createBackup();
    cli.runOk("swarm", "leave", "--force");

    assertThat(cli.runOk("cluster", "restore", "--test", "-i", "key", "backup"))
        .contains("This is a test")
        .doesNotContain("skep swarm reconnect");
    assertThat(cli.manager().restoreRequest().test()).isTrue();
    assertThat(cli.manager().restoreRequest().node().availability())
        .isEqualTo(Node.Availability.DRAIN);
  }

  @Test
  void restoreKeepsTheTokensOnRequest() throws IOException {
    createBackup();
    cli.runOk("swarm", "leave", "--force");

    assertThat(cli.runOk("cluster", "restore", "--keep-tokens", "-i", "key", "backup"))
        .contains("Revoke any tokens");
    assertThat(cli.manager().restoreRequest().keepTokens()).isTrue();
  }

  @Test
  void daemonRejectsAnAgeFileThatIsNotABackup() throws Exception {
    try (OutputStream out =
        Channels.newOutputStream(
            new StandardEncryptingChannelFactory()
                .newEncryptingChannel(
                    Channels.newChannel(Files.newOutputStream(directory.resolve("other"))),
                    List.of(
                        X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(recipient))))) {
      out.write(new byte[20 * CHUNK_BYTES]);
    }
    cli.runOk("swarm", "leave", "--force");

    assertFails("is not a skep backup", "backup", "verify", "-i", "key", "other");
    assertFails("is not a skep backup", "backup", "restore", "-i", "key", "other");
  }

  @Test
  void restoreOnAClusterMemberIsRejected() throws IOException {
    createBackup();

    assertFails("this node is part of a cluster", "backup", "restore", "-i", "key", "backup");
  }

  @Test
  void failedCreateLeavesNoFileAndOverwritesNothing() {
    assertFails("--recipient", "backup", "create", "-o", "backup");
    assertFails("--recipient", "backup", "create", "-r", "AGE-SECRET-KEY-1QQQQ", "-o", "backup");
    assertFails("not a valid age public key", "backup", "create", "-r", "age1qq", "-o", "backup");
    assertFails("key already exists", "backup", "create", "-r", recipient, "-o", "key");
    assertFails("key already exists", "backup", "keygen", "-o", "key");

    assertThat(directory.resolve("backup")).doesNotExist();
  }
}
