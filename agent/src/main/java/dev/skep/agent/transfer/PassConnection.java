package dev.skep.agent.transfer;

import dev.skep.agent.data.DataConnection;
import dev.skep.agent.data.DataConnector;
import dev.skep.agent.data.DataTicket;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * The data connection to the other node of a pass. It opens in the background while the node
 * prepares the pass, and the first read or write waits for it.
 */
final class PassConnection {
  private final CompletableFuture<DataConnection> connection = new CompletableFuture<>();

  /** Thrown if the connection cannot be opened or has ended. A later pass may succeed. */
  static final class LostException extends IOException {
    private static final long serialVersionUID = 1L;

    private LostException(Throwable cause) {
      super(Objects.requireNonNullElseGet(cause.getMessage(), cause::toString), cause);
    }
  }

  private PassConnection() {}

  /** Returns a link without blocking. Closing it also cancels the attempt to connect. */
  static TransferLink open(DataConnector connector, DataTicket ticket) {
    PassConnection peer = new PassConnection();
    Thread opener =
        Thread.ofPlatform()
            .daemon()
            .name("skep-transfer-connect")
            .start(() -> peer.connect(connector, ticket));
    return new TransferLink(peer.new Input(), peer.new Output(), () -> peer.close(opener));
  }

  private void connect(DataConnector connector, DataTicket ticket) {
    try {
      DataConnection opened = connector.open(ticket);
      if (!connection.complete(opened)) {
        opened.close();
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      connection.completeExceptionally(e);
    }
  }

  private void close(Thread opener) {
    if (connection.completeExceptionally(new IOException("the pass was canceled"))) {
      opener.interrupt();
    } else if (!connection.isCompletedExceptionally()) {
      connection.join().close();
    }
  }

  private DataConnection await() throws LostException {
    try {
      return connection.join();
    } catch (CompletionException _) {
      throw new LostException(connection.exceptionNow());
    }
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
      InputStream input = await().input();
      try {
        int count = input.read(bytes, offset, length);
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
      OutputStream output = await().output();
      try {
        output.write(bytes, offset, length);
      } catch (IOException e) {
        throw new LostException(e);
      }
    }
  }
}
