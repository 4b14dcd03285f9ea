package dev.skep.server.leader.image;

import static dev.skep.server.leader.image.TestImage.digest;
import static dev.skep.server.leader.image.TestImage.gzip;
import static dev.skep.server.leader.image.TestImage.layer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.rest.LayerStoreView.Blob;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BlobVerifierTest {
  private static final byte[] LAYER = "layer".repeat(200).getBytes(UTF_8);

  private static Blob verify(byte[] plain, byte[]... parts) throws IOException {
    ByteArrayOutputStream stored = new ByteArrayOutputStream();
    Stream.of(parts).forEach(stored::writeBytes);
    ByteArrayOutputStream copy = new ByteArrayOutputStream();
    ByteArrayOutputStream unpacked = new ByteArrayOutputStream();
    Blob blob =
        BlobVerifier.copy(
            digest(plain), new ByteArrayInputStream(stored.toByteArray()), copy, unpacked, 1 << 20);
    assertThat(copy.toByteArray()).isEqualTo(stored.toByteArray());
    assertThat(unpacked.toByteArray()).isEqualTo(plain);
    return blob;
  }

  private static void assertRejected(String message, byte[] plain, byte[]... parts) {
    assertThatThrownBy(() -> verify(plain, parts))
        .isInstanceOf(BlobVerifier.InvalidBlobException.class)
        .hasMessageContaining(message);
  }

  @Test
  void acceptsPlainAndCompressedLayers() throws IOException {
    byte[] large = layer(1, 300_000);
    byte[] compressed = gzip(large);

    assertThat(verify(LAYER, LAYER)).isEqualTo(new Blob(digest(LAYER), digest(LAYER), 1000, 1000));
    assertThat(verify(large, compressed))
        .isEqualTo(new Blob(digest(large), digest(compressed), compressed.length, 300_000));
    verify(new byte[600_000], gzip(new byte[300_000]), gzip(new byte[0]), gzip(new byte[300_000]));
  }

  @Test
  void rejectsContentThatDoesNotMatchTheDigest() throws IOException {
    assertRejected("does not match", LAYER, new byte[] {1});
    assertRejected("does not match", LAYER, gzip(new byte[] {1}));
  }

  @Test
  void rejectsSmallLayerThatIsTooLargeAfterDecompression() throws IOException {
    byte[] bomb = new byte[2 << 20];
    assertRejected("after decompression", bomb, gzip(bomb));
  }

  @Test
  void rejectsContentThatAnEngineWouldDecompressUnchecked() throws IOException {
    byte[] zstd = HexFormat.of().parseHex("28b52ffd0000000000");
    assertRejected("other than gzip", zstd, zstd);
    assertRejected("compressed twice", gzip(LAYER), gzip(gzip(LAYER)));
  }

  @Test
  void rejectsGzipStreamsThatOnlyTheJdkAccepts() throws IOException {
    byte[] valid = gzip(LAYER);
    byte[] header = Arrays.copyOf(valid, 10);
    header[3] = 8;
    byte[] rest = Arrays.copyOfRange(valid, 10, valid.length);

    verify(LAYER, header, "name\0".getBytes(UTF_8), rest);
    assertRejected("corrupt", LAYER, header, ("x".repeat(600) + "\0").getBytes(UTF_8), rest);
    assertRejected("corrupt", LAYER, valid, "trailing bytes".getBytes(UTF_8));
  }

  @Test
  void rejectsInterruptedUpload() throws IOException {
    for (byte[] stored : List.of(LAYER, gzip(LAYER))) {
      for (int length = 0; length < stored.length; length += 1 + stored.length / 50) {
        assertRejected("incomplete", LAYER, Arrays.copyOf(stored, length));
      }
    }
  }

  @Test
  void corruptedLayerIsRejectedOrKeepsTheContent() throws IOException {
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      byte[] stored = gzip(LAYER);
      stored[random.nextInt(stored.length)] = (byte) random.nextInt();
      try {
        verify(LAYER, stored);
      } catch (IOException e) {
        assertThat(e).isInstanceOf(BlobVerifier.InvalidBlobException.class);
      }
    }
  }

  @Test
  void longVerificationsLetOtherVirtualThreadsRun() throws Exception {
    int count = Runtime.getRuntime().availableProcessors() + 1;
    CountDownLatch started = new CountDownLatch(count);
    AtomicBoolean ended = new AtomicBoolean();
    InputStream zeros =
        new InputStream() {
          @Override
          public int read() {
            return 0;
          }

          @Override
          public int read(byte[] buffer, int offset, int length) {
            return ended.get() ? -1 : length;
          }
        };
    OutputStream none = OutputStream.nullOutputStream();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < count; i++) {
        var _ =
            threads.submit(() -> {
              started.countDown();
              return BlobVerifier.copy("", zeros, none, none, Long.MAX_VALUE);
            });
      }
      boolean allStarted = started.await(20, TimeUnit.SECONDS);
      ended.set(true);
      assertThat(allStarted).isTrue();
    }
  }
}
