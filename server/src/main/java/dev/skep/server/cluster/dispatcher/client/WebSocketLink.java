package dev.skep.server.cluster.dispatcher.client;

import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.codec.SessionCodec;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.dispatcher.MessageReader;
import dev.skep.server.cluster.dispatcher.SessionCloseCode;
import dev.skep.server.cluster.dispatcher.SessionSocket;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ClientWebSocket;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.http.WebSocketConnectOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A WebSocket connection to a manager, secured with mutual TLS. */
final class WebSocketLink implements ManagerLink {
  /**
   * Maximum size of a message from a manager, enough for the complete assignments of a node with
   * tens of thousands of tasks. Managers are trusted, so the limit only protects against bugs. It
   * grows with the heap, as the limit on large specs does.
   */
  static final int MAX_MANAGER_MESSAGE_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 16, 64 << 20, 256 << 20);

  /**
   * Maximum number of messages queued for the agent. If the agent falls further behind, the session
   * is restarted.
   */
  private static final int MAX_EVENTS = 1_024;

  /**
   * Timeout for the TCP connection. It is short so that the node quickly moves on from an
   * unreachable host to another manager.
   */
  static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

  private static final short ABNORMAL_CLOSURE = 1006;
  private static final Event WOKEN = new Event.Woken();

  private final BlockingQueue<Event> events = new ArrayBlockingQueue<>(MAX_EVENTS);
  private final AtomicBoolean wakePending = new AtomicBoolean();
  private final ClientWebSocket socket;
  private final MessageReader reader;
  private volatile long lastReceivedNanos = System.nanoTime();

  private WebSocketLink(ClientWebSocket socket, String address) {
    this.socket = socket;
    this.reader = new MessageReader("manager " + address, SessionCodec::decode);
    socket.binaryMessageHandler(this::onMessage);
    socket.pongHandler(pong -> lastReceivedNanos = System.nanoTime());
    socket.closeHandler(end -> {
      @Nullable Short code = socket.closeStatusCode();
      offer(new Event.Closed(code == null ? ABNORMAL_CLOSURE : code));
    });
    socket.exceptionHandler(failure -> offer(new Event.Closed(ABNORMAL_CLOSURE)));
  }

  /**
   * Opens a connection, blocking until it is established.
   *
   * @param client a client configured with the node's credentials
   */
  static ManagerLink open(WebSocketClient client, String address, Duration timeout)
      throws IOException, InterruptedException {
    HostPort target = HostPort.parse(address, 0);
    WebSocketConnectOptions options =
        new WebSocketConnectOptions()
            .setHost(target.host())
            .setPort(target.port())
            .setURI(SessionSocket.PATH)
            .setTimeout(timeout.toMillis());
    ClientWebSocket socket = client.webSocket();
    WebSocketLink link = new WebSocketLink(socket, address);
    var connecting = socket.connect(options);
    try {
      connecting
          .toCompletionStage()
          .toCompletableFuture()
          .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      return link;
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getCause()), e);
    } catch (TimeoutException | InterruptedException e) {
      connecting.onSuccess(late -> late.close());
      if (e instanceof InterruptedException interrupted) {
        throw interrupted;
      }
      throw new IOException("timed out connecting to " + address, e);
    }
  }

  private void onMessage(Buffer bytes) {
    lastReceivedNanos = System.nanoTime();
    try {
      reader.read(bytes.getBytes()).ifPresent(message -> offer(new Event.Received(message)));
    } catch (IllegalArgumentException e) {
      offer(new Event.Closed(SessionCloseCode.MALFORMED.code()));
    }
  }

  /** Queues an event without blocking, because this runs on the connection's thread. */
  private void offer(Event event) {
    if (!events.offer(event)) {
      events.clear();
      events.add(new Event.Closed(SessionCloseCode.SLOW.code()));
      socket.close();
    }
  }

  @Override
  public void send(SessionMessage message) {
    socket.writeBinaryMessage(Buffer.buffer(SessionCodec.encode(message)));
  }

  @Override
  public void sendHeartbeat(SessionMessage.Heartbeat heartbeat) {
    send(heartbeat);
    socket.writePing(Buffer.buffer());
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // WOKEN is a sentinel.
  public Optional<Event> next(Duration timeout) throws InterruptedException {
    Optional<Event> event =
        Optional.ofNullable(events.poll(timeout.toNanos(), TimeUnit.NANOSECONDS));
    if (event.isPresent() && event.get() == WOKEN) {
      wakePending.set(false);
    }
    return event;
  }

  @Override
  public void wake() {
    if (!wakePending.getAndSet(true)) {
      offer(WOKEN);
    }
  }

  @Override
  public Duration idleTime() {
    return Duration.ofNanos(System.nanoTime() - lastReceivedNanos);
  }

  @Override
  public void close() {
    socket.close();
  }
}
