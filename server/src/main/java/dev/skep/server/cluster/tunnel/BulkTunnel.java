package dev.skep.server.cluster.tunnel;

import dev.skep.agent.data.DataConnection;
import dev.skep.agent.data.DataConnector;
import dev.skep.agent.data.DataTicket;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One end of a tunnel whose bytes travel on a data connection, with a thread for each direction.
 * Like {@link Tunnel}, it propagates backpressure and half-close.
 *
 * <p>The tunnel's own connection is the control connection, so closing it cancels the transfer.
 * Each end sends one byte on it when it has finished receiving, and stays open until the other end
 * has too. A slow reader therefore loses no data, and a rejected upload still gets its response.
 */
final class BulkTunnel extends ChannelInboundHandlerAdapter {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final Logger LOG = LoggerFactory.getLogger(BulkTunnel.class);

  private final Channel control;
  private final Channel local;
  private final CountDownLatch peerFinished = new CountDownLatch(1);

  private BulkTunnel(Channel control, Channel local) {
    this.control = control;
    this.local = local;
  }

  /**
   * Opens a ticket and starts relaying. Must be called on the control connection's event loop.
   *
   * @param control the context of the last handler of the tunnel's connection
   * @param local a channel that has not read any data
   * @param onOpenFailed receives the reason if the ticket cannot be opened, and must then close the
   *     local channel, which is still unused
   */
  static void join(
      ChannelHandlerContext control,
      Channel local,
      DataConnector connector,
      DataTicket ticket,
      Consumer<String> onOpenFailed) {
    if (Tunnel.closeIfEitherInactive(control.channel(), local)) {
      return;
    }
    BulkTunnel tunnel = new BulkTunnel(control.channel(), local);
    Tunnel.install(tunnel, control);
    control.channel().config().setAutoRead(true);
    Thread receiver = startThread(() -> tunnel.run(connector, ticket, onOpenFailed));
    control.channel().closeFuture().addListener(_ -> receiver.interrupt());
    local.closeFuture().addListener(_ -> control.channel().close());
  }

  private static Thread startThread(Runnable task) {
    return Thread.ofPlatform().daemon().name("skep-bulk-tunnel").start(task);
  }

  private void run(DataConnector connector, DataTicket ticket, Consumer<String> onOpenFailed) {
    try (DataConnection data = connector.open(ticket)) {
      relay(data);
    } catch (IOException | InterruptedException | RuntimeException e) {
      onOpenFailed.accept(
          "cannot open a data connection: "
              + (control.isActive()
                  ? e.getMessage()
                  : "the other node closed the tunnel; check its daemon log"));
    } finally {
      control.close();
    }
  }

  private void relay(DataConnection data) {
    control.closeFuture().addListener(_ -> data.close());
    try (SocketChannel socket = (SocketChannel) ((AbstractNioChannel) local).unsafe().ch()) {
      local.deregister().await();
      socket.configureBlocking(true);
      startThread(() -> send(socket, data));
      receive(data, socket);
      control.writeAndFlush(Unpooled.wrappedBuffer(new byte[1]));
      peerFinished.await();
    } catch (IOException | InterruptedException e) {
      LOG.debug("a bulk tunnel was closed: {}", e.toString());
    } finally {
      local.close();
    }
  }

  /** Returns at the end of the data, or when the local process no longer accepts it. */
  private static void receive(DataConnection data, SocketChannel socket) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    while (true) {
      int count = data.input().read(buffer.array());
      try {
        if (count < 0) {
          socket.shutdownOutput();
          return;
        }
        buffer.clear().limit(count);
        while (buffer.hasRemaining()) {
          socket.write(buffer);
        }
      } catch (IOException _) {
        return;
      }
    }
  }

  private void send(SocketChannel socket, DataConnection data) {
    ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    try {
      while (read(socket, buffer.clear())) {
        data.output().write(buffer.array(), 0, buffer.position());
      }
      data.closeOutput();
    } catch (IOException _) {
      control.close();
    }
  }

  /** Returns false at the end of the local process's output. */
  private static boolean read(SocketChannel socket, ByteBuffer buffer) throws IOException {
    try {
      return socket.read(buffer) >= 0;
    } catch (ClosedChannelException e) {
      throw e;
    } catch (IOException _) {
      // A process that closes its socket with unread input resets it. HTTP detects a truncation.
      return false;
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    if (bytes instanceof ByteBuf buffer && buffer.isReadable()) {
      peerFinished.countDown();
    }
    ReferenceCountUtil.release(bytes);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    control.close();
  }
}
