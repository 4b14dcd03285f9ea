package dev.skep.server.leader.image;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** Fuzzes the chunks in which a holder sends a blob. */
class BlobChunksFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    return List.of(new byte[] {0, 0, 0, 2, 'a', 'b', 0, 0, 0, 1, 'c', 0, 0, 0, 0});
  }

  @Override
  public boolean check(byte[] input) {
    try (InputStream blob =
        new BlobConnection.BlobInput(new DataInputStream(new ByteArrayInputStream(input)))) {
      assertThat(blob.readAllBytes().length).isLessThan(input.length);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
