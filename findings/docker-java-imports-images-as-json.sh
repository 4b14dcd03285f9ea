#!/usr/bin/env bash
# docker-java's command for importing an image does not send the archive.
#
# Affects docker-java 3.7.1. createImageCmd serializes the InputStream object as JSON, so the engine reports "unexpected EOF".
# Workaround: send the request without the command.
#
# Expected: the request body is the archive of 1,024 bytes.
# Observed: the request body is "{}".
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
import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.github.dockerjava.core.DockerClientImpl;
import com.github.dockerjava.zerodep.ZerodepDockerHttpClient;
import com.sun.net.httpserver.HttpServer;

void main() throws Exception {
  HttpServer engine = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", exchange -> {
    IO.println("body: " + new String(exchange.getRequestBody().readAllBytes()));
    exchange.sendResponseHeaders(200, 2);
    exchange.getResponseBody().write("{}".getBytes());
    exchange.close();
  });
  engine.start();

  var config = new DefaultDockerClientConfig.Builder().withDockerHost("tcp://127.0.0.1:" + engine.getAddress().getPort()).build();
  var http = new ZerodepDockerHttpClient.Builder().dockerHost(config.getDockerHost()).build();
  try (var docker = DockerClientImpl.getInstance(config, http)) {
    docker.createImageCmd("empty", new ByteArrayInputStream(new byte[1024])).exec();
  } finally {
    engine.stop(0);
  }
}
JAVA
seen=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp 'lib/*' Finding.java)
echo "$seen"
[ "$seen" = "body: {}" ]
