#!/usr/bin/env bash
# Garbage collection closes an open Vert.x WebSocket, even though the program still references it.
#
# Affects Vert.x 5.1.6 on JDK 25. A program typically keeps the WebSocket and discards the WebSocketClient that opened it.
# When the client is garbage-collected, it is closed along with all of its connections. On an idle machine, this appears as
# close code 1006 minutes or days later, whenever the old generation is next collected.
# Workaround: keep a reference to the client in a field, even if the field is never read.
#
# Expected: a connection stays open as long as it is referenced.
# Observed: "without the client: closed", "with the client: open".
# Requires JDK 25 and Maven. Downloads Vert.x from Maven Central to a temporary directory. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId><version>5.1.6</version></dependency>
  </dependencies>
</project>
POM
mvn -q --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=lib

cat > Finding.java <<'JAVA'
import io.vertx.core.Vertx;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketClient;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

class Finding {
  static WebSocketClient kept;

  static WebSocket open(Vertx vertx, int port, boolean keep) {
    WebSocketClient client = vertx.createWebSocketClient();
    kept = keep ? client : null;
    return client.connect(port, "127.0.0.1", "/").await();
  }

  static String fate(Vertx vertx, int port, boolean keep) throws InterruptedException {
    WebSocket socket = open(vertx, port, keep);
    CountDownLatch closed = new CountDownLatch(1);
    socket.closeHandler(any -> closed.countDown());
    for (int i = 0; i < 20; i++) {
      System.gc();
      if (closed.await(100, TimeUnit.MILLISECONDS)) {
        break;
      }
    }
    return socket.isClosed() ? "closed" : "open";
  }

  public static void main(String[] arguments) throws Exception {
    Vertx vertx = Vertx.vertx();
    int port =
        vertx.createHttpServer().webSocketHandler(any -> {}).listen(0, "127.0.0.1").await().actualPort();
    System.out.println("without the client: " + fate(vertx, port, false));
    System.out.println("with the client: " + fate(vertx, port, true));
    vertx.close().await();
  }
}
JAVA
seen=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Finding.java 2>/dev/null)
echo "$seen"
[ "$seen" = "without the client: closed
with the client: open" ]
