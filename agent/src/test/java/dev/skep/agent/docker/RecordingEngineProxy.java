package dev.skep.agent.docker;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A proxy for the engine's socket that records API calls and can drop selected ones. */
final class RecordingEngineProxy implements AutoCloseable {
  private static final Pattern REQUEST =
      Pattern.compile("(?<method>[A-Z]+) (?:/v1\\.\\d+)?(?<target>/\\S*) HTTP/1\\.1\r\n");

  private static final int BUFFER_BYTES = 64 * 1024;

  private final Path engine;
  private final Path socket;
  private final ServerSocketChannel server;
  private final List<SocketChannel> openChannels = new CopyOnWriteArrayList<>();
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private volatile Consumer<String> beforeCall = _ -> {};
  private volatile Pattern dropPattern = Pattern.compile("(?!)");

  /**
   * Starts the proxy, which listens until it is closed.
   *
   * @param engine the engine's socket
   * @param socket the path to listen on, which must not exist
   */
  RecordingEngineProxy(Path engine, Path socket) throws IOException {
    this.engine = engine;
    this.socket = socket;
    this.server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    server.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofPlatform().daemon().start(this::accept);
  }

  /** Returns the path of the proxy's socket. */
  Path socket() {
    return socket;
  }

  /**
   * Returns and clears the recorded calls, in order and formatted like {@code GET /info}. Omits the
   * listing of volumes, which runs in the background and does not delay any task.
   */
  List<String> drainCalls() {
    List<String> taken = List.copyOf(calls);
    calls.subList(0, taken.size()).clear();
    return taken.stream().filter(call -> !call.equals("GET /volumes")).toList();
  }

  /**
   * Drops calls that match the pattern: they are not forwarded to the engine and get no response.
   */
  void dropCalls(Pattern call) {
    dropPattern = call;
  }

  /** Sets an action that receives each call before it is forwarded to the engine. */
  void beforeEachCall(Consumer<String> action) {
    beforeCall = action;
  }

  private void accept() {
    try {
      while (server.isOpen()) {
        SocketChannel client = server.accept();
        SocketChannel upstream = SocketChannel.open(UnixDomainSocketAddress.of(engine));
        openChannels.addAll(List.of(client, upstream));
        Thread.ofPlatform().daemon().start(() -> forward(client, upstream, true));
        Thread.ofPlatform().daemon().start(() -> forward(upstream, client, false));
      }
    } catch (IOException e) {
      // The proxy was closed.
    }
  }

  private void forward(SocketChannel from, SocketChannel to, boolean requests) {
    ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    try (from;
        to) {
      while (from.read(buffer) >= 0) {
        buffer.flip();
        if (requests
            && !shouldForward(StandardCharsets.ISO_8859_1.decode(buffer.duplicate()).toString())) {
          return;
        }
        while (buffer.hasRemaining()) {
          to.write(buffer);
        }
        buffer.clear();
      }
    } catch (IOException e) {
      // One side closed the connection.
    }
  }

  /**
   * Records the requests in a chunk of data and returns whether the chunk should be forwarded.
   * Assumes that a request line is never split across chunks.
   */
  private boolean shouldForward(String sent) {
    Matcher request = REQUEST.matcher(sent);
    boolean allowed = true;
    while (request.find()) {
      String call = request.group("method") + " " + request.group("target");
      beforeCall.accept(call);
      calls.add(call);
      allowed &= !dropPattern.matcher(call).find();
    }
    return allowed;
  }

  @Override
  public void close() {
    try {
      server.close();
      for (SocketChannel channel : openChannels) {
        channel.close();
      }
      Files.deleteIfExists(socket);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
