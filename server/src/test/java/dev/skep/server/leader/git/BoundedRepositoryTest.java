package dev.skep.server.leader.git;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.zip.Deflater;
import org.eclipse.jgit.lib.Constants;
import org.eclipse.jgit.lib.NullProgressMonitor;
import org.eclipse.jgit.lib.ObjectInserter;
import org.eclipse.jgit.transport.PackParser;
import org.junit.jupiter.api.Test;

class BoundedRepositoryTest {
  @Test
  void acceptsAtMost200000Objects() throws IOException {
    assertThat(receive(pack(200_000, 4))).isEqualTo(200_000);
    assertThatThrownBy(() -> receive(pack(200_001, 4))).hasMessage("the pack is too large");
  }

  @Test
  void acceptsAtMost32Mib() throws IOException {
    int limit = 32 << 20;
    int estimate = limit - 4_096;
    int length = estimate + limit - pack(1, estimate).length;

    assertThat(pack(1, length).length).isEqualTo(limit);
    assertThat(receive(pack(1, length))).isEqualTo(1);
    assertThatThrownBy(() -> receive(pack(1, length + 1))).hasMessage("the pack is too large");
  }

  private static int receive(byte[] pack) throws IOException {
    try (BoundedRepository repository = new BoundedRepository();
        ObjectInserter inserter = repository.newObjectInserter()) {
      PackParser parser = inserter.newPackParser(new ByteArrayInputStream(pack));
      parser.parse(NullProgressMonitor.INSTANCE);
      return parser.getObjectCount();
    }
  }

  /** Returns different, uncompressed blobs of one length, in the format of gitformat-pack(5). */
  private static byte[] pack(int count, int length) {
    ByteBuffer pack = ByteBuffer.allocate(count * (length + 32) + 65_536);
    pack.put(Constants.PACK_SIGNATURE).putInt(2).putInt(count);
    try (Deflater deflater = new Deflater(Deflater.NO_COMPRESSION)) {
      for (int i = 0; i < count; i++) {
        int header = (Constants.OBJ_BLOB << 4) | (length & 0x0f);
        for (int rest = length >> 4; rest > 0; rest >>= 7) {
          pack.put((byte) (header | 0x80));
          header = rest & 0x7f;
        }
        pack.put((byte) header);
        deflater.reset();
        deflater.setInput(ByteBuffer.allocate(length).putInt(0, i));
        deflater.finish();
        while (!deflater.finished()) {
          deflater.deflate(pack);
        }
      }
    }
    MessageDigest checksum = Constants.newMessageDigest();
    checksum.update(pack.array(), 0, pack.position());
    pack.put(checksum.digest());
    return Arrays.copyOf(pack.array(), pack.position());
  }
}
