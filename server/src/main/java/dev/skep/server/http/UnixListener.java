package dev.skep.server.http;

import dev.skep.server.cluster.tunnel.HalfCloseReadHandle;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.impl.HttpServerConnection;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;

/**
 * Serves HTTP on a Unix socket, using the JDK's Unix domain socket support. Anyone who can open the
 * socket can manage the cluster, so access is restricted to its owner and group.
 */
public final class UnixListener {
  private static final Set<PosixFilePermission> OWNER_AND_GROUP =
      PosixFilePermissions.fromString("rw-rw----");

  /**
   * Maximum size of the request line and headers, matching the Docker Engine's limit. They can be
   * large because they carry build arguments and registry credentials.
   */
  private static final int MAX_HEADER_BYTES = 1024 * 1024;

  /**
   * Maximum HTTP chunk size. It is large because images and archives are proxied through this
   * socket.
   */
  private static final int MAX_CHUNK_BYTES = 64 * 1024;

  private UnixListener() {}

  /**
   * Starts the server. A stale socket from a previous process is replaced, but a socket that is in
   * use is not.
   *
   * @return a future that, on error, fails with an {@link IOException} whose message gives the path
   *     and the fix
   */
  public static Future<HttpServer> listen(
      Vertx vertx, Path socket, Handler<HttpServerRequest> handler) {
    return listen(vertx, socket, Optional.empty(), handler);
  }

  /**
   * Like {@link #listen(Vertx, Path, Handler)}, but can change the socket's group.
   *
   * @param group the socket's group, or empty for the group of this process
   */
  public static Future<HttpServer> listen(
      Vertx vertx,
      Path socket,
      Optional<GroupPrincipal> group,
      Handler<HttpServerRequest> handler) {
    HttpServerOptions options =
        new HttpServerOptions()
            .setMaxInitialLineLength(MAX_HEADER_BYTES)
            .setMaxHeaderSize(MAX_HEADER_BYTES)
            .setMaxChunkSize(MAX_CHUNK_BYTES)
            // Leave BuildKit's HTTP/2 upgrade requests for the engine to handle.
            .setHttp2ClearTextEnabled(false);
    return vertx
        .executeBlocking(() -> prepare(socket))
        .compose(path ->
            vertx
                .createHttpServer(options)
                .connectionHandler(connection ->
                    HalfCloseReadHandle.install(
                        ((HttpServerConnection) connection).channelHandlerContext().channel()))
                .requestHandler(handler)
                .listen(SocketAddress.domainSocketAddress(path.toString())))
        .compose(server ->
            vertx.executeBlocking(() -> {
              if (group.isPresent()) {
                Files.setAttribute(socket, "posix:group", group.get());
              }
              Files.setPosixFilePermissions(socket, OWNER_AND_GROUP);
              return server;
            }));
  }

  private static Path prepare(Path socket) throws IOException {
    Path directory = socket.toAbsolutePath().getParent();
    if (directory != null) {
      Files.createDirectories(directory);
    }
    if (!Files.exists(socket, LinkOption.NOFOLLOW_LINKS)) {
      return socket;
    }
    if (Files.isRegularFile(socket) || Files.isDirectory(socket)) {
      throw new IOException(socket + " is not a socket: remove it, or use another path");
    }
    try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      probe.connect(UnixDomainSocketAddress.of(socket));
    } catch (IOException e) {
      Files.delete(socket);
      return socket;
    }
    throw new IOException(
        "another process is listening on "
            + socket
            + ": stop it, or use another path with --socket");
  }
}
