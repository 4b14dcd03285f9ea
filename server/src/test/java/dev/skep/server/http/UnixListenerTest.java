package dev.skep.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.cli.client.DaemonClient;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServer;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnixListenerTest {
  @TempDir private Path files;
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));

  @AfterEach
  void stop() {
    vertx.close().await();
  }

  private HttpServer listen(Path socket) {
    return UnixListener.listen(vertx, socket, request -> request.response().end("{\"a\":1}"))
        .await();
  }

  private static void assertResponds(Path socket) {
    assertThat(new DaemonClient(socket).get("/any").at("a").number()).isEqualTo(1);
  }

  @Test
  void onlyOwnerAndGroupCanConnect() throws IOException {
    Path socket = files.resolve("run/skep.sock");
    listen(socket);
    assertResponds(socket);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket)))
        .isEqualTo("rw-rw----");
  }

  @Test
  void identifiesCallingUser() {
    Path socket = files.resolve("skep.sock");
    UnixListener.listen(
            vertx,
            socket,
            request ->
                request
                    .response()
                    .end("{\"a\":\"" + Authentication.principalOf(request).name() + "\"}"))
        .await();
    assertThat(new DaemonClient(socket).get("/any").at("a").text())
        .isEqualTo(System.getProperty("user.name"));
  }

  @Test
  void replacesStaleSocket() throws IOException {
    Path socket = files.resolve("skep.sock");
    ServerSocketChannel.open(StandardProtocolFamily.UNIX)
        .bind(UnixDomainSocketAddress.of(socket))
        .close();
    assertThat(socket).exists();
    listen(socket);
    assertResponds(socket);
  }

  @Test
  void doesNotReplaceSocketInUse() {
    Path socket = files.resolve("skep.sock");
    listen(socket);
    assertThatThrownBy(() -> listen(socket))
        .hasMessageContaining("another process is listening on");
    assertResponds(socket);
  }

  @Test
  void doesNotReplaceRegularFile() throws IOException {
    Path file = Files.writeString(files.resolve("skep.sock"), "precious");
    assertThatThrownBy(() -> listen(file)).hasMessageContaining("is not a socket");
    assertThat(file).hasContent("precious");
  }

  @Test
  void deletesSocketWhenServerCloses() {
    Path socket = files.resolve("skep.sock");
    listen(socket).close().await();
    assertThat(socket).doesNotExist();
  }
}
