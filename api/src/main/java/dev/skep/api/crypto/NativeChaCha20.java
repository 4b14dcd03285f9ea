package dev.skep.api.crypto;

import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import javax.crypto.BadPaddingException;
import javax.crypto.IllegalBlockSizeException;
import javax.crypto.ShortBufferException;
import org.conscrypt.OpenSSLAeadCipherChaCha20;
import org.jspecify.annotations.Nullable;

/**
 * Conscrypt's ChaCha20-Poly1305 with reused buffers. The JDK's TLS passes heap buffers, for which
 * Conscrypt would allocate two direct buffers per record. Only a garbage collection frees those.
 */
final class NativeChaCha20 extends OpenSSLAeadCipherChaCha20 {
  /** The maximum size of an encrypted TLS record (RFC 8446, section 5.2). */
  private static final int RECORD_BYTES = (16 << 10) + 256;

  /** Shared by all connections, because buffers are in use only during a call. */
  private static final Queue<Buffers> IDLE = new ArrayBlockingQueue<>(16);

  private record Buffers(ByteBuffer input, ByteBuffer output) {
    Buffers() {
      this(ByteBuffer.allocateDirect(RECORD_BYTES), ByteBuffer.allocateDirect(RECORD_BYTES));
    }
  }

  @Override
  protected int engineDoFinal(ByteBuffer input, ByteBuffer output)
      throws ShortBufferException, IllegalBlockSizeException, BadPaddingException {
    int outputBytes = engineGetOutputSize(input.remaining());
    if (outputBytes > output.remaining()) {
      throw new ShortBufferException("the output needs " + outputBytes + " bytes");
    }
    if (Math.max(input.remaining(), outputBytes) > RECORD_BYTES) {
      byte[] message = new byte[input.remaining()];
      input.get(message);
      byte[] result = engineDoFinal(message, 0, message.length);
      output.put(result);
      return result.length;
    }
    @Nullable Buffers idle = IDLE.poll();
    Buffers buffers = idle == null ? new Buffers() : idle;
    try {
      int length =
          super.engineDoFinal(buffers.input.clear().put(input).flip(), buffers.output.clear());
      output.put(buffers.output.flip());
      return length;
    } finally {
      IDLE.offer(buffers);
    }
  }
}
