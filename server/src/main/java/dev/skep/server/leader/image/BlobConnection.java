package dev.skep.server.leader.image;

import dev.skep.agent.data.DataConnection;
import dev.skep.agent.data.DataConnector;
import dev.skep.agent.data.DataTicket;
import dev.skep.agent.data.PendingDataConnection;
import dev.skep.api.model.Task;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;

/**
 * One end of a data connection that carries blobs. It connects in the background, and the first use
 * waits for that. One thread transfers, and any thread can close the connection to cancel it.
 *
 * <p>The receiver requests a blob by its digest. The sender responds with chunks, each of which
 * starts with its length. A length of 0 ends the blob, and a negative one precedes an error
 * message.
 */
final class BlobConnection implements AutoCloseable {
  /** Fits four TLS records, together with the framing of the data connection. */
  private static final int CHUNK_BYTES = 65_000;

  private final PendingDataConnection connection;

  BlobConnection(DataConnector connector, DataTicket ticket) {
    connection = new PendingDataConnection(connector, ticket);
  }

  private DataConnection await() throws IOException {
    try {
      return connection.await();
    } catch (InterruptedIOException e) {
      throw e;
    } catch (IOException e) {
      throw new LayerTransfers.ConnectionLostException(e);
    }
  }

  void writeMessage(String message) throws IOException {
    new DataOutputStream(await().output()).writeUTF(message);
  }

  /** Reads a message of at most 64 KiB. */
  String readMessage() throws IOException {
    return new DataInputStream(await().input()).readUTF();
  }

  /** Responds to a request with an error instead of a blob. */
  void writeError(String message) throws IOException {
    new DataOutputStream(await().output()).writeInt(-1);
    writeMessage(message);
  }

  /** Requests a blob, whose unverified content must be read to its end before the next request. */
  InputStream request(String digest) throws IOException {
    writeMessage(digest);
    return readBlob();
  }

  /** Returns the content of the next blob. Closing the stream has no effect. */
  InputStream readBlob() throws IOException {
    return new BlobInput(new DataInputStream(await().input()));
  }

  /** Starts to send a blob, without waiting for the connection. */
  BlobOutput writeBlob() {
    return new BlobOutput();
  }

  @Override
  public void close() {
    connection.close();
  }

  /** Collects the content of one blob into full chunks. */
  final class BlobOutput {
    private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES).position(Integer.BYTES);

    void write(byte[] bytes, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        int count = Math.min(length - done, chunk.remaining());
        chunk.put(bytes, offset + done, count);
        done += count;
        if (!chunk.hasRemaining()) {
          send();
        }
      }
    }

    void writeAll(InputStream content) throws IOException {
      for (int count;
          (count = content.read(chunk.array(), chunk.position(), chunk.remaining())) > 0; ) {
        chunk.position(chunk.position() + count);
        send();
      }
    }

    void end() throws IOException {
      if (chunk.position() > Integer.BYTES) {
        send();
      }
      send();
    }

    private void send() throws IOException {
      chunk.putInt(0, chunk.position() - Integer.BYTES);
      await().output().write(chunk.array(), 0, chunk.position());
      chunk.position(Integer.BYTES);
    }
  }

  /** Decodes the chunks of one blob from an untrusted peer. */
  static final class BlobInput extends InputStream {
    private final DataInputStream input;
    private int remaining;
    private boolean ended;

    BlobInput(DataInputStream input) {
      this.input = input;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      try {
        if (remaining == 0 && !ended) {
          int next = input.readInt();
          if (next < 0) {
            throw new IOException(Task.Status.sanitize(input.readUTF()));
          }
          remaining = next;
          ended = next == 0;
        }
        int count = Math.min(length, remaining);
        input.readFully(buffer, offset, count);
        remaining -= count;
        return ended ? -1 : count;
      } catch (IOException e) {
        throw new LayerTransfers.ConnectionLostException(e);
      }
    }
  }
}
