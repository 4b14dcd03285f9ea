package dev.skep.cli.command.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.ImageCheckView;
import dev.skep.api.wire.rest.PushedImageView;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.zip.GZIPInputStream;

/** A manager that implements only the requests of a push, and verifies what it receives. */
final class FakeLayerStore implements AutoCloseable {
  final Set<String> layers = ConcurrentHashMap.newKeySet();
  final Set<String> configs = ConcurrentHashMap.newKeySet();

  /** The diff IDs of all accepted uploads. */
  final List<String> uploads = new CopyOnWriteArrayList<>();

  final AtomicLong receivedBytes = new AtomicLong();

  /**
   * Returns the code of the error for a request such as {@code PUT /images}. An empty string closes
   * the connection instead.
   */
  volatile Function<String, Optional<String>> faults = _ -> Optional.empty();

  private final ServerSocketChannel server;

  FakeLayerStore(Path socket) throws IOException {
    server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    server.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofVirtual().start(this::accept);
  }

  private void accept() {
    try {
      while (true) {
        SocketChannel client = server.accept();
        Thread.ofPlatform().daemon().start(() -> serve(client));
      }
    } catch (IOException e) {
      // The test has ended.
    }
  }

  private void serve(SocketChannel client) {
    try (client) {
      InputStream in = new BufferedInputStream(Channels.newInputStream(client));
      String request =
          line(in).replaceFirst(" /skep/v1(\\S*) .*", " $1").replaceFirst("\\?size=\\d+$", "");
      byte[] body = body(in);
      Optional<String> fault = faults.apply(request);
      if (fault.equals(Optional.of(""))) {
        return;
      }
      Record response =
          fault.isPresent() ? ErrorResponse.of(fault.get(), "injected") : handle(request, body);
      String json = JsonWriter.compact(RecordMapper.write(response));
      Channels.newOutputStream(client)
          .write(
              "HTTP/1.1 %d x\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                  .formatted(response instanceof ErrorResponse ? 400 : 200, json.length(), json)
                  .getBytes(UTF_8));
    } catch (IOException e) {
      // The client has canceled its request.
    }
  }

  private Record handle(String request, byte[] body) throws IOException {
    String digest = Digests.PREFIX + request.substring(Math.max(0, request.length() - 64));
    if (request.startsWith("PUT /images/layers/")) {
      InputStream layer = new ByteArrayInputStream(body);
      if (!Digests.of(body[0] == 0x1f ? new GZIPInputStream(layer) : layer).equals(digest)) {
        return ErrorResponse.of(ErrorResponse.REJECTED, "the layer does not match its digest");
      }
      receivedBytes.addAndGet(body.length);
      uploads.add(digest);
      layers.add(digest);
    } else if (request.equals("POST /images/check")) {
      return new ImageCheckView(missing(json(body).at("layers")));
    } else if (request.startsWith("PUT /images?")) {
      byte[] config = Base64.getDecoder().decode(json(body).at("config").text());
      if (Digests.of(config).equals(digest)
          && missing(json(config).at("rootfs").at("diff_ids")).isEmpty()) {
        configs.add(digest);
      }
      List<String> nodes = configs.contains(digest) ? List.of("a", "b") : List.of();
      return new PushedImageView("", nodes, List.of(), List.of());
    }
    return new ImageCheckView(List.of());
  }

  private List<String> missing(Tree diffIds) {
    return diffIds.strings().stream().distinct().filter(id -> !layers.contains(id)).toList();
  }

  private static Tree json(byte[] text) {
    return JsonReader.read(new String(text, UTF_8));
  }

  private static byte[] body(InputStream in) throws IOException {
    int length = -1;
    for (String header = line(in); !header.isEmpty(); header = line(in)) {
      if (header.startsWith("Content-Length: ")) {
        length = Integer.parseInt(header.substring("Content-Length: ".length()));
      }
    }
    if (length >= 0) {
      return in.readNBytes(length);
    }
    ByteArrayOutputStream chunks = new ByteArrayOutputStream();
    do {
      length = Integer.parseInt(line(in), 16);
      chunks.writeBytes(in.readNBytes(length));
      line(in);
    } while (length > 0);
    return chunks.toByteArray();
  }

  private static String line(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException();
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
