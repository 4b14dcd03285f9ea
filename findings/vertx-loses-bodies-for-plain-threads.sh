#!/usr/bin/env bash
# About one in a thousand Vert.x HTTP client requests succeeds with status 200 but an empty body.
#
# Affects Vert.x 5.1.6 on JDK 25 when the usual chain of request(), send(), and response.body() starts on a non-Vert.x thread,
# such as the main thread. The last step is then queued on the event loop as a separate task. If the body arrives before that
# task runs, it is discarded, and the future succeeds with an empty buffer. This happens more often on a busy machine.
# Workaround: start the chain on an event loop with getOrCreateContext().runOnContext().
#
# Expected: the result of the future does not depend on the calling thread.
# Observed: 17 to 28 of 20,000 bodies are empty from a plain thread, and none from an event loop.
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
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;

class Finding {
  static final int ENOUGH = 200_000;

  static Future<Buffer> ask(HttpClient client, int port) {
    return client
        .request(io.vertx.core.http.HttpMethod.GET, port, "127.0.0.1", "/")
        .compose(request -> request.send())
        .compose(response -> response.body());
  }

  public static void main(String[] arguments) {
    Vertx vertx = Vertx.vertx();
    int port =
        vertx
            .createHttpServer()
            .requestHandler(request -> request.response().end("hello"))
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    HttpClient client = vertx.createHttpClient();

    int asked = 0;
    while (asked < ENOUGH && ask(client, port).await().length() > 0) {
      asked++;
    }
    System.out.println("from a plain thread: " + (asked < ENOUGH ? "lost" : "all there"));

    int lost = 0;
    for (int i = 0; i < 20_000; i++) {
      Promise<Buffer> body = Promise.promise();
      vertx.getOrCreateContext().runOnContext(any -> ask(client, port).onComplete(body));
      lost += body.future().await().length() > 0 ? 0 : 1;
    }
    System.out.println("on an event loop: " + (lost > 0 ? "lost" : "all there"));
    vertx.close().await();
  }
}
JAVA
seen=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Finding.java 2>/dev/null)
echo "$seen"
[ "$seen" = "from a plain thread: lost
on an event loop: all there" ]
