#!/usr/bin/env bash
# docker-java overwrites the payload of a log frame after it has passed the frame to the callback.
#
# Affects docker-java 3.7.1. It splits each frame from the engine into parts of 1,024 bytes, and all full parts share one array.
# A caller that collects frames, or passes them to another thread, gets wrong output for lines of 1,024 bytes or more.
# Workaround: copy the payload in the callback.
#
# Expected: the collected frames contain the 1,024 "a" and 1,024 "b" characters that the engine sent.
# Observed: they contain 2,048 "b" characters.
# Requires JDK 25 and Maven. Downloads docker-java to a temporary directory. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'XML'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>com.github.docker-java</groupId><artifactId>docker-java-core</artifactId><version>3.7.1</version></dependency>
    <dependency><groupId>com.github.docker-java</groupId><artifactId>docker-java-transport-zerodep</artifactId><version>3.7.1</version></dependency>
  </dependencies>
</project>
XML
mvn -q --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=lib

cat > Finding.java <<'JAVA'
import com.github.dockerjava.api.async.ResultCallback;
import com.github.dockerjava.api.model.Frame;
import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.github.dockerjava.core.DockerClientImpl;
import com.github.dockerjava.zerodep.ZerodepDockerHttpClient;
import com.sun.net.httpserver.HttpServer;

void main() throws Exception {
  // One stdout frame in the Engine API's multiplexed format.
  byte[] line = ("a".repeat(1024) + "b".repeat(1024)).getBytes();
  byte[] body = ByteBuffer.allocate(8 + line.length).putInt(1 << 24).putInt(line.length).put(line).array();
  HttpServer engine = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", exchange -> {
    exchange.sendResponseHeaders(200, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  });
  engine.start();

  var config = new DefaultDockerClientConfig.Builder().withDockerHost("tcp://127.0.0.1:" + engine.getAddress().getPort()).build();
  var http = new ZerodepDockerHttpClient.Builder().dockerHost(config.getDockerHost()).build();
  List<Frame> frames = new ArrayList<>();
  try (var docker = DockerClientImpl.getInstance(config, http)) {
    docker.logContainerCmd("web").withStdOut(true).exec(new ResultCallback.Adapter<Frame>() {
      @Override
      public void onNext(Frame frame) {
        frames.add(frame);
      }
    }).awaitCompletion();
  } finally {
    engine.stop(0);
  }
  String log = frames.stream().map(frame -> new String(frame.getPayload())).collect(Collectors.joining());
  IO.println("a: " + log.replace("b", "").length() + ", b: " + log.replace("a", "").length());
}
JAVA
seen=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Finding.java)
echo "$seen"
[ "$seen" = "a: 0, b: 2048" ]
