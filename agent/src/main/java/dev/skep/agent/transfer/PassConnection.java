package dev.skep.agent.transfer;

import dev.skep.agent.data.DataConnector;
import dev.skep.agent.data.DataTicket;
import dev.skep.agent.data.PendingDataConnection;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Objects;

/**
 * The data connection to the other node of a pass. It opens in the background while the node
 * prepares the pass, and the first read or write waits for it.
 */
final class PassConnection {
  private final PendingDataConnection connection;

  /** Thrown if the connection cannot be opened or has ended. A later pass may succeed. */
  static final class LostException extends IOException {
    private static final long serialVersionUID = 1L;

    private LostException(Throwable cause) {
      super(Objects.requireNonNullElseGet(cause.getMessage(), cause::toString), cause);
    }
  }

  private PassConnection(PendingDataConnection connection) {
    this.connection = connection;
  }

  /** Returns a link without blocking. Closing it also cancels the attempt to connect. */
  static TransferLink open(DataConnector connector, DataTicket ticket) {
    PassConnection peer = new PassConnection(new PendingDataConnection(connector, ticket));
    return new TransferLink(peer.new Input(), peer.new Output(), peer.connection::close);
  }

  /** Has no regular end, because the connection lasts until the manager ends the pass. */
  private final class Input extends InputStream {
    private final byte[] single = new byte[1];

    @Override
    public int read() throws IOException {
      return read(single, 0, 1) == 1 ? single[0] & 0xff : -1;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      try {
        int count = connection.await().input().read(bytes, offset, length);
        if (count < 0) {
          throw new EOFException("the data is truncated");
        }
        return count;
      } catch (IOException e) {
        throw new LostException(e);
      }
    }
  }

  private final class Output extends OutputStream {
    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      try {
        connection.await().output().write(bytes, offset, length);
      } catch (IOException e) {
        throw new LostException(e);
      }
    }
  }
}
