package dev.skep.store.atomix.transport;

import dev.skep.api.util.Backoff;
import dev.skep.store.atomix.transport.PeerException.DeliveryStatus;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The outgoing connection to one peer. It connects on demand, backs off exponentially after
 * failures, and matches responses to requests. All state is confined to one event loop.
 */
final class PeerConnection {
  private static final Logger LOG = LoggerFactory.getLogger(PeerConnection.class);

  private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

  /**
   * Maximum reconnect delay. It is short so that a restarted manager is reached within one or two
   * heartbeats.
   */
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(25), Duration.ofMillis(500));

  /**
   * Maximum number of requests that can wait for a connection. A larger backlog indicates that the
   * peer is unavailable.
   */
  private static final int MAX_QUEUED_REQUESTS = 1_024;

  /**
   * Maximum number of bytes in the write buffer. A larger backlog indicates that the peer is not
   * reading.
   */
  private static final int MAX_BUFFERED_BYTES = 2 * Frame.MAX_BYTES;

  /**
   * Time after which a connection that has outstanding requests but receives no data is considered
   * dead.
   */
  private static final long READ_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final String peer;
  private final PeerTransport.Settings settings;
  private final EventLoop loop;
  private final Map<Long, PendingRequest> pending = new HashMap<>();
  private final Queue<PendingRequest> queued = new ArrayDeque<>();
  private volatile @Nullable Channel channel;
  private volatile boolean listening;

  /** Whether the current connection is being closed because the peer has sent nothing. */
  private boolean readTimedOut;

  /** Whether a request has timed out since the peer last sent anything on this connection. */
  private boolean unanswered;

  private boolean connecting;
  private boolean closed;
  private long lastId;
  private long lastReadNanos;
  private long failures;
  private long notBeforeNanos = System.nanoTime();
  private String lastFailure = "not connected yet";

  PeerConnection(String peer, PeerTransport.Settings settings, EventLoop loop) {
    this.peer = peer;
    this.settings = settings;
    this.loop = loop;
  }

  private record PendingRequest(Frame frame, CompletableFuture<byte[]> response) {}

  boolean connected() {
    Channel current = channel;
    return current != null && current.isActive();
  }

  boolean isListening() {
    return listening;
  }

  CompletableFuture<byte[]> request(byte kind, byte[] body, Duration timeout) {
    CompletableFuture<byte[]> response = new CompletableFuture<>();
    if (!Frame.fits(body)) {
      response.completeExceptionally(
          failure(DeliveryStatus.NOT_SENT, body.length + " bytes exceed the maximum frame size"));
      return response;
    }
    try {
      loop.execute(() -> submit(kind, body, timeout, response));
    } catch (RejectedExecutionException e) {
      response.completeExceptionally(failure(DeliveryStatus.NOT_SENT, "the transport is closed"));
    }
    return response;
  }

  private void submit(
      byte kind, byte[] body, Duration timeout, CompletableFuture<byte[]> response) {
    PendingRequest request =
        new PendingRequest(new Frame(Frame.Type.REQUEST, ++lastId, kind, body), response);
    var timer =
        loop.schedule(() -> onTimeout(request, timeout), timeout.toNanos(), TimeUnit.NANOSECONDS);
    response.whenComplete((bytes, error) -> timer.cancel(false));
    Channel current = channel;
    if (closed) {
      response.completeExceptionally(failure(DeliveryStatus.NOT_SENT, "the transport is closed"));
    } else if (current != null) {
      send(current, request);
    } else if (queued.size() >= MAX_QUEUED_REQUESTS) {
      response.completeExceptionally(
          failure(DeliveryStatus.NOT_SENT, "too many requests are waiting for a connection"));
    } else if (!connecting && System.nanoTime() - notBeforeNanos < 0) {
      response.completeExceptionally(failure(DeliveryStatus.NOT_SENT, lastFailure));
    } else {
      queued.add(request);
      connect();
    }
  }

  private void send(Channel current, PendingRequest request) {
    if (!current.isWritable()) {
      request.response.completeExceptionally(
          failure(DeliveryStatus.NOT_SENT, "the peer is not reading from the connection"));
      return;
    }
    if (pending.isEmpty() && !unanswered) {
      lastReadNanos = System.nanoTime();
    }
    pending.put(request.frame.id(), request);
    request.frame.writeTo(current);
  }

  private void onTimeout(PendingRequest request, Duration timeout) {
    boolean sent = pending.remove(request.frame.id()) != null;
    unanswered |= sent;
    queued.remove(request);
    request.response.completeExceptionally(
        failure(
            sent ? DeliveryStatus.NO_RESPONSE : DeliveryStatus.NOT_SENT,
            "no response within " + timeout.toMillis() + " ms"));
    Channel current = channel;
    if (sent && current != null && System.nanoTime() - lastReadNanos > READ_TIMEOUT_NANOS) {
      readTimedOut = true;
      current.close();
    }
  }

  private void connect() {
    if (connecting) {
      return;
    }
    Optional<InetSocketAddress> address = settings.addresses().addressOf(peer);
    if (address.isEmpty()) {
      onDisconnected(new IllegalStateException("the peer's address is unknown"));
      return;
    }
    connecting = true;
    new Bootstrap()
        .group(loop)
        .channel(NioSocketChannel.class)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
        .option(
            ChannelOption.WRITE_BUFFER_WATER_MARK,
            new WriteBufferWaterMark(MAX_BUFFERED_BYTES / 2, MAX_BUFFERED_BYTES))
        .handler(
            new ChannelInitializer<SocketChannel>() {
              @Override
              protected void initChannel(SocketChannel socket) throws GeneralSecurityException {
                SSLContext tls = settings.tls().context();
                TlsPipeline.install(
                    socket,
                    tls,
                    TlsPipeline.Side.CLIENT,
                    PeerConnection.this::verify,
                    verified -> new ResponseHandler(),
                    error -> onDisconnected(error));
              }
            })
        .connect(address.get())
        .addListener(connected -> {
          Throwable cause = connected.cause();
          if (cause != null) {
            onDisconnected(cause);
          } else {
            listening = true;
          }
        });
  }

  private String verify(List<java.security.cert.X509Certificate> chain)
      throws java.security.cert.CertificateException {
    String name = settings.verifier().verify(chain);
    if (!name.equals(peer)) {
      throw new java.security.cert.CertificateException(
          "the peer's certificate was issued to " + name + ", expected " + peer);
    }
    return name;
  }

  private void onConnected(Channel newChannel) {
    connecting = false;
    channel = newChannel;
    unanswered = false;
    failures = 0;
    for (PendingRequest request = queued.poll(); request != null; request = queued.poll()) {
      send(newChannel, request);
    }
  }

  private void onDisconnected(Throwable cause) {
    connecting = false;
    channel = null;
    // After a timeout, only the next connection attempt shows whether the peer is slow or gone.
    listening &= readTimedOut || cause instanceof SslHandshakeTimeoutException;
    readTimedOut = false;
    String reason = reason(cause);
    if (!reason.equals(lastFailure)) {
      LOG.info("cannot reach manager {}: {}", peer, reason);
    }
    lastFailure = reason;
    notBeforeNanos = System.nanoTime() + BACKOFF.delayAfter(++failures).toNanos();
    List<PendingRequest> inFlight = new ArrayList<>(pending.values());
    List<PendingRequest> unsent = new ArrayList<>(queued);
    pending.clear();
    queued.clear();
    inFlight.forEach(
        r -> r.response.completeExceptionally(failure(DeliveryStatus.NO_RESPONSE, lastFailure)));
    unsent.forEach(
        r -> r.response.completeExceptionally(failure(DeliveryStatus.NOT_SENT, lastFailure)));
  }

  private static String reason(Throwable cause) {
    String message = cause.getMessage();
    return message == null ? cause.getClass().getSimpleName() : message;
  }

  private PeerException failure(DeliveryStatus deliveryStatus, String reason) {
    return new PeerException(deliveryStatus, "request to manager " + peer + " failed: " + reason);
  }

  /** Closes the connection if the verifier no longer accepts the peer. */
  void recheck() {
    loop.execute(() -> {
      Channel current = channel;
      if (current != null && !PeerTransport.isStillAccepted(current, settings.verifier())) {
        current.close();
      }
    });
  }

  void close() {
    loop.execute(() -> {
      closed = true;
      Channel current = channel;
      if (current != null) {
        current.close();
      }
      onDisconnected(new IllegalStateException("the transport is closed"));
    });
  }

  private final class ResponseHandler extends SimpleChannelInboundHandler<ByteBuf> {
    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      if (closed) {
        context.close();
      } else {
        onConnected(context.channel());
      }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
      lastReadNanos = System.nanoTime();
      unanswered = false;
      Frame frame = Frame.read(bytes);
      PendingRequest request = pending.remove(frame.id());
      if (request == null) {
        return;
      }
      switch (frame.type()) {
        case RESPONSE -> request.response.complete(frame.body());
        case FAILURE ->
            request.response.completeExceptionally(failure(DeliveryStatus.REJECTED, frame.text()));
        case REQUEST ->
            throw new IllegalArgumentException("expected a response frame, but received a request");
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      if (context.channel().equals(channel)) {
        onDisconnected(new IllegalStateException("the connection was closed"));
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      LOG.debug("connection to {} failed", peer, cause);
      if (context.channel().equals(channel)) {
        onDisconnected(cause);
      }
      context.close();
    }
  }
}
