package dev.skep.api.wire.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/** Tests the decrypted content of backups. */
class BackupCodecTest {

  private final ClusterState state =
      Snapshot.restore(
          Snapshot.header(ClusterState.EMPTY), List.of(Samples.cluster(), Samples.node("a")));

  private byte[] content() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    BackupCodec.write(new Backup(Instant.EPOCH, "0.1.0", "key", state), out);
    return out.toByteArray();
  }

  private static Backup read(byte[] content) {
    return BackupCodec.read(new ByteArrayInputStream(content));
  }

  @Test
  void backupContainsTheStateAndTheKey() throws IOException {
    Backup backup = read(content());

    assertThat(backup.clusterKey()).isEqualTo("key");
    assertThat(StoreCodec.digest(backup.state())).isEqualTo(StoreCodec.digest(state));
  }

  @Test
  void truncationAtAnyByteIsReportedAsDamage() throws IOException {
    byte[] content = content();

    for (int length = 0; length < content.length; length++) {
      byte[] truncated = Arrays.copyOf(content, length);
      assertThatThrownBy(() -> read(truncated), "%s bytes", length)
          .hasMessageContaining("incomplete");
    }
  }

  @Test
  void wrongChecksumIsReportedAsDamage() throws IOException {
    byte[] content = content();
    content[content.length - 5] ^= 1;

    assertThatThrownBy(() -> read(content)).hasMessageContaining("incomplete");
  }

  @Test
  void newerFormatNamesTheVersionThatCanReadIt() throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(new GZIPOutputStream(content))) {
      out.writeUTF("skep-backup/2");
      out.writeUTF("9.0.0");
    }

    assertThatThrownBy(() -> read(content.toByteArray())).hasMessageContaining("use skep 9.0.0");
  }
}
