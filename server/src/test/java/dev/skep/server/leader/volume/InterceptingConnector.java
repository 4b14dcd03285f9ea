package dev.skep.server.leader.volume;

import dev.skep.agent.data.DataConnection;
import dev.skep.agent.data.DataConnector;
import dev.skep.agent.data.DataTicket;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;

/** Lets a test delay, change, or truncate the frames that nodes write to data connections. */
final class InterceptingConnector implements DataConnector {
  private final DataConnector connector;
  private volatile Interceptor interceptor = (frame, to) -> to.output().write(frame);

  interface Interceptor {
    void write(byte[] frame, DataConnection to) throws IOException;
  }

  InterceptingConnector(DataConnector connector) {
    this.connector = connector;
  }

  void intercept(Interceptor next) {
    interceptor = next;
  }

  /** Replaces the interceptor with one that runs an action, and then writes the unchanged frame. */
  void beforeEachWrite(Runnable action) {
    intercept((frame, to) -> {
      action.run();
      to.output().write(frame);
    });
  }

  void reset() {
    beforeEachWrite(() -> {});
  }

  @Override
  public DataConnection open(DataTicket ticket) throws IOException, InterruptedException {
    DataConnection connection = connector.open(ticket);
    return new DataConnection() {
      @Override
      public InputStream input() {
        return connection.input();
      }

      @Override
      public OutputStream output() {
        return new OutputStream() {
          @Override
          public void write(int value) throws IOException {
            write(new byte[] {(byte) value});
          }

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            interceptor.write(Arrays.copyOfRange(bytes, offset, offset + length), connection);
          }
        };
      }

      @Override
      public void closeOutput() throws IOException {
        connection.closeOutput();
      }

      @Override
      public void close() {
        connection.close();
      }
    };
  }
}
