package dev.skep.server.cluster.data;

import dev.skep.agent.data.DataConnection;
import dev.skep.agent.data.DataConnector;
import dev.skep.agent.data.DataTicket;
import dev.skep.api.Id;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Exchanger;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/** Data connections without sockets or TLS. One instance serves all nodes of a test. */
public final class InMemoryDataConnections implements DataTickets, DataConnector {
  private final Map<DataTicket, Exchanger<Pipe>> unused = new ConcurrentHashMap<>();
  private final Set<DataConnection> open = ConcurrentHashMap.newKeySet();
  private final AtomicLong tokens = new AtomicLong();
  private final AtomicLong bytes = new AtomicLong();

  @Override
  public Optional<Pair> issue(Id first, Id second) {
    if (first.equals(second)) {
      return Optional.empty();
    }
    String token = "%064x".formatted(tokens.incrementAndGet());
    List<ManagerAddress> managers = List.of(new ManagerAddress(first, "127.0.0.1:1"));
    Pair pair =
        new Pair(new DataTicket(token, second, managers), new DataTicket(token, first, managers));
    Exchanger<Pipe> exchanger = new Exchanger<>();
    unused.put(pair.first(), exchanger);
    unused.put(pair.second(), exchanger);
    return Optional.of(pair);
  }

  @Override
  public DataConnection open(DataTicket ticket) throws IOException, InterruptedException {
    Exchanger<Pipe> exchanger = unused.remove(ticket);
    if (exchanger == null) {
      throw new IOException("the ticket is unknown or was already used");
    }
    Pipe out = new Pipe();
    try {
      End end = new End(exchanger.exchange(out, 30, TimeUnit.SECONDS), out);
      open.add(end);
      return end;
    } catch (TimeoutException e) {
      throw new IOException("the node did not connect in time", e);
    }
  }

  /** Returns the number of bytes that all connections have carried. */
  public long bytes() {
    return bytes.get();
  }

  /** Returns the number of ends that are not closed yet. */
  public int openEnds() {
    return open.size();
  }

  /** Breaks all connections, like the loss of a relay. */
  public void disconnect() {
    open.forEach(DataConnection::close);
  }

  private final class End implements DataConnection {
    private final Pipe in;
    private final Pipe out;

    End(Pipe in, Pipe out) {
      this.in = in;
      this.out = out;
    }

    @Override
    public InputStream input() {
      return in;
    }

    @Override
    public OutputStream output() {
      return new OutputStream() {
        @Override
        public void write(int value) throws IOException {
          write(new byte[] {(byte) value});
        }

        @Override
        public void write(byte[] data, int offset, int length) throws IOException {
          bytes.addAndGet(length);
          out.write(data, offset, length);
        }
      };
    }

    @Override
    public void closeOutput() {
      out.complete();
    }

    @Override
    public void close() {
      in.discard();
      out.disconnect();
      open.remove(this);
    }
  }

  private static final class Pipe extends InputStream {
    private final ByteBuffer buffer = ByteBuffer.allocate(64 << 10).flip();
    private boolean complete;
    private boolean disconnected;

    synchronized void write(byte[] data, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        while (buffer.remaining() == buffer.capacity() && !disconnected) {
          await();
        }
        if (disconnected || complete) {
          throw new IOException("the data connection is closed");
        }
        int count = Math.min(length - done, buffer.compact().remaining());
        buffer.put(data, offset + done, count).flip();
        done += count;
        notifyAll();
      }
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public synchronized int read(byte[] data, int offset, int length) throws IOException {
      while (length > 0 && !buffer.hasRemaining()) {
        if (complete) {
          return -1;
        }
        if (disconnected) {
          throw new IOException("the data connection is closed");
        }
        await();
      }
      int count = Math.min(length, buffer.remaining());
      buffer.get(data, offset, count);
      notifyAll();
      return count;
    }

    synchronized void complete() {
      complete |= !disconnected;
      notifyAll();
    }

    synchronized void disconnect() {
      disconnected = true;
      notifyAll();
    }

    synchronized void discard() {
      buffer.limit(0);
      complete = false;
      disconnect();
    }

    @SuppressWarnings("WaitNotInLoop") // The callers loop.
    private void await() throws InterruptedIOException {
      try {
        wait();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }
  }
}
