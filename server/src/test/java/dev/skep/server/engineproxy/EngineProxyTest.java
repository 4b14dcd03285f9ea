package dev.skep.server.engineproxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.http.UnixListener;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests proxying of requests that receive a regular HTTP response. */
@Timeout(120)
class EngineProxyTest {
  @TempDir private Path files;
  private ProxyFixture bed;

  @BeforeEach
  void start() throws IOException {
    bed = new ProxyFixture(files);
  }

  @AfterEach
  void stop() throws IOException {
    bed.close();
  }

  @Test
  void forwardsRequestUnchangedExceptForHopByHopHeaders() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send(
          """
          POST /v1.43/images/create?fromImage=a%2Fb&tag= HTTP/1.1\r
          Host: d\r
          X-Registry-Auth: abc==\r
          Connection: keep-alive, X-Mine\r
          X-Mine: 1\r
          Content-Length: 3\r
          \r
          a=1\
          """);
      RawConnection engine = bed.engine.next();
      assertThat(engine.readHead())
          .startsWith("post /v1.43/images/create?fromimage=a%2fb&tag= http/1.1\r\n")
          .contains("host: d\r\n", "x-registry-auth: abc==\r\n", "content-length: 3\r\n")
          .contains("connection: close\r\n")
          .doesNotContain("keep-alive", "x-mine");
      assertThat(engine.readString(3)).isEqualTo("a=1");
      engine.send("HTTP/1.1 409 Conflict\r\nServer: Docker\r\nContent-Length: 2\r\n\r\n{}");
      assertThat(client.readHead())
          .startsWith("http/1.1 409 conflict\r\n")
          .contains("server: docker\r\n", "content-length: 2\r\n")
          .doesNotContain("chunked");
      assertThat(client.readString(2)).isEqualTo("{}");
    }
  }

  @Test
  void servesSequentialRequestsOnOneConnection() throws IOException {
    try (RawConnection client = bed.client()) {
      for (String name : new String[] {"a", "b"}) {
        client.send("HEAD /containers/" + name + "/archive HTTP/1.1\r\nHost: d\r\n\r\n");
        RawConnection engine = bed.engine.next();
        assertThat(engine.readHead()).contains("/containers/" + name + "/");
        engine.send("HTTP/1.1 200 OK\r\nX-Stat: " + name + "\r\nContent-Length: 900\r\n\r\n");
        assertThat(client.readHead())
            .contains("x-stat: " + name, "content-length: 900")
            .doesNotContain("chunked");

        client.send("POST /containers/" + name + "/kill HTTP/1.1\r\nHost: d\r\n\r\n");
        engine = bed.engine.next();
        engine.readHead();
        engine.send("HTTP/1.1 204 No Content\r\nApi-Version: 1.51\r\n\r\n");
        assertThat(client.readHead())
            .startsWith("http/1.1 204 no content")
            .contains("api-version: 1.51")
            .doesNotContain("chunked", "content-length");
      }
    }
  }

  @Test
  void forwards100ContinueToClient() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send(
          "PUT /a HTTP/1.1\r\nHost: d\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
      RawConnection engine = bed.engine.next();
      assertThat(engine.readHead()).contains("expect: 100-continue");
      engine.send("HTTP/1.1 100 Continue\r\n\r\n");
      assertThat(client.readHead()).startsWith("http/1.1 100 continue");
      client.send("hi");
      assertThat(engine.readString(2)).isEqualTo("hi");
      engine.send("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
      assertThat(client.readHead()).startsWith("http/1.1 200 ok");
    }
  }

  @Test
  void forwardsStreamHeadersBeforeFirstChunk() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send("GET /events HTTP/1.1\r\nHost: d\r\n\r\n");
      RawConnection engine = bed.engine.next();
      engine.readHead();
      engine.send("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
      assertThat(client.readHead()).contains("transfer-encoding: chunked");
      engine.send("3\r\none\r\n");
      assertThat(client.readString(8)).isEqualTo("3\r\none\r\n");
      engine.send("3\r\ntwo\r\n0\r\n\r\n");
      assertThat(client.readString(13)).isEqualTo("3\r\ntwo\r\n0\r\n\r\n");
    }
  }

  @Test
  void closesEngineConnectionWhenClientDisconnects() throws IOException {
    RawConnection client = bed.client();
    client.send("GET /containers/c/logs?follow=1 HTTP/1.1\r\nHost: d\r\n\r\n");
    RawConnection engine = bed.engine.next();
    engine.readHead();
    engine.send("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
    client.readHead();
    client.close();
    assertThat(engine.readToEnd()).isEmpty();
  }

  @Test
  void truncatesResponseWhenEngineDisconnectsMidResponse() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send("GET /images/get HTTP/1.1\r\nHost: d\r\n\r\n");
      RawConnection engine = bed.engine.next();
      engine.readHead();
      engine.send("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\none\r\n").close();
      client.readHead();
      assertThat(client.readToEnd()).isEqualTo("3\r\none\r\n");
    }
  }

  @Test
  void returns503WhenEngineClosesWithoutResponse() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send("GET /info HTTP/1.1\r\nHost: d\r\nConnection: close\r\n\r\n");
      bed.engine.next().close();
      assertThat(client.readHead()).startsWith("http/1.1 503 ");
      assertThat(client.readToEnd())
          .startsWith("{\"message\":\"no response from the Docker Engine at unix:")
          .contains("check its log");
    }
  }

  @Test
  void forwardsRejectionWhenEngineDoesNotReadBody() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send("PUT /a HTTP/1.1\r\nHost: d\r\nContent-Length: 20000000\r\n\r\n");
      RawConnection engine = bed.engine.next();
      engine.readHead();
      engine.send("HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\n{}").close();
      client.send(new byte[20_000_000]);
      assertThat(client.readHead()).startsWith("http/1.1 404 ");
      assertThat(client.readString(2)).isEqualTo("{}");
      client.send("GET /next HTTP/1.1\r\nHost: d\r\n\r\n");
      assertThat(bed.engine.next().readHead()).startsWith("get /next ");
    }
  }

  @Test
  void returns503WhenEngineIsStoppedOrAbsent() throws IOException {
    bed.engine.close();
    try (RawConnection client = bed.client()) {
      client.send("GET /info HTTP/1.1\r\nHost: d\r\nConnection: close\r\n\r\n");
      assertThat(client.readHead()).startsWith("http/1.1 503 ").contains("application/json");
      assertThat(client.readToEnd()).endsWith("docker.sock: start the Docker Engine\"}");
    }
    Vertx vertx = Vertx.vertx();
    Path socket = files.resolve("simulated.sock");
    UnixListener.listen(
            vertx,
            socket,
            request -> new EngineProxy().forward(request, Optional.empty(), request.uri()))
        .await();
    try (RawConnection client = RawConnection.connect(socket)) {
      client.send("GET /info HTTP/1.1\r\nHost: d\r\nConnection: close\r\n\r\n");
      assertThat(client.readHead()).startsWith("http/1.1 503 ");
      assertThat(client.readToEnd()).startsWith("{\"message\":\"this node has no Docker Engine");
    }
    vertx.close().await();
  }

  @Test
  void streamLimitLeavesCapacityForShortRequests() throws IOException {
    Path directory = Files.createDirectory(files.resolve("small"));
    try (ProxyFixture small = new ProxyFixture(directory, new EngineProxy.Limits(1, 2));
        RawConnection first = small.client();
        RawConnection second = small.client()) {
      first.send("GET /events HTTP/1.1\r\nHost: d\r\n\r\n");
      small.engine.next().readHead();
      second.send("GET /events HTTP/1.1\r\nHost: d\r\n\r\n");
      assertThat(second.readHead()).startsWith("http/1.1 503 ");
      second.send("GET /info HTTP/1.1\r\nHost: d\r\n\r\n");
      assertThat(small.engine.next().readHead()).startsWith("get /info ");
    }
  }
}
