package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Rotates the root CA with both CLIs while one of three managers is off and clients are active. */
@Tag("scenario")
class RootRotationIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  private static final String SERVICE = "app_web";
  private static final int HTTP_TIMEOUT_MILLIS = 10_000;
  private static final int REQUEST_INTERVAL_MILLIS = 20;

  @TempDir static Path files;

  private final RealCluster cluster = CLUSTER.get();
  private final Host first = cluster.host(1);
  private final Host second = cluster.host(2);
  private final Host off = cluster.host(3);
  private final AtomicBoolean done = new AtomicBoolean();
  private final List<String> failures = new CopyOnWriteArrayList<>();

  @Test
  void rotationFailsNoWriteOrRequest() throws Exception {
    deploy();
    Path oldRoot = Files.writeString(files.resolve("old.pem"), ca(first).stdout());
    off.killHard();
    cluster.await("the third node to be down", () -> countNodes(first, "Down") == 1);
    List<List<String>> before = List.of(containers(first, SERVICE), containers(second, SERVICE));
    List<Thread> clients =
        List.of(
            repeat(() -> fetchPage(first)),
            repeat(() -> fetchPage(second)),
            repeat(() -> write(first)),
            repeat(() -> write(second)),
            repeat(() -> skep(second, "service", "logs", "--tail", "1", SERVICE).orThrow()));

    try {
      rotateWithoutThirdNode();
      rotateToCustomRootWithDockerCli();
    } finally {
      done.set(true);
    }

    for (Thread client : clients) {
      client.join();
    }
    assertThat(failures).isEmpty();
    assertThat(List.of(containers(first, SERVICE), containers(second, SERVICE))).isEqualTo(before);
    // The request has no credentials, so a response from skepd shows that TLS accepted the chain.
    String address = "--host=tcp://" + first.address() + ":2377";
    ExecResult info =
        second.exec(
            "env",
            "DOCKER_CONFIG=" + files,
            "docker",
            address,
            "--tlsverify",
            "--tlscacert=" + oldRoot,
            "node",
            "ls");
    assertThat(info.stderr()).contains("Error response from daemon");
    first
        .exec(
            "sh",
            "-c",
            "openssl s_client -verify_return_error -CAfile %s -connect %s:2377 </dev/null"
                .formatted(oldRoot, first.address()))
        .orThrow();
  }

  private void rotateWithoutThirdNode() {
    ca(first, "--rotate", "--detach");
    cluster.await(
        "only the third node to lag",
        () -> ca(first).stderr().contains("waiting for: " + off.name() + " (down, ID "));
    assertThat(skep(first, "status").stdout()).contains("RootRotationBlocked");

    assertThat(ca(first, "--finish").stdout())
        .contains("rotated CA certificates:  2/2 nodes", "must join again: " + off.name());

    assertThat(skep(first, "status").stdout()).contains("CertificateRejected");
    skep(first, "node", "demote", off.name()).orThrow();
    cluster.await(
        "the node to be removed", () -> skep(first, "node", "rm", off.name()).succeeded());
  }

  private void rotateToCustomRootWithDockerCli() throws IOException {
    Path key = files.resolve("ca.key");
    Path root = files.resolve("ca.pem");
    String script =
        """
        openssl ecparam -genkey -name secp384r1 -out %1$s
        openssl req -x509 -key %1$s -subj /O=Example/CN=root -days 3650 -out %2$s
        """;
    first.exec("sh", "-ec", script.formatted(key, root)).orThrow();

    ExecResult rotated =
        first.docker(
            RealCluster.socket(first),
            "swarm",
            "ca",
            "--rotate",
            "--ca-cert=" + root,
            "--ca-key=" + key);

    assertThat(rotated.orThrow().stdout()).contains(Files.readString(root).strip());
  }

  private void deploy() throws IOException {
    Path stack =
        Files.writeString(
            files.resolve("stack.yml"),
            """
            services:
              web:
                image: %s
                ports: ["8080:80"]
                deploy:
                  replicas: 2
                  placement: {constraints: [node.hostname != %s]}
            """
                .formatted(cluster.image("skep/web:1"), off.name()));
    skep(first, "apply", "-f", stack.toString(), "--stack", "app", "--wait").orThrow();
  }

  private static ExecResult ca(Host host, String... options) {
    return skep(
            host,
            Stream.concat(Stream.of("swarm", "ca"), Stream.of(options)).toArray(String[]::new))
        .orThrow();
  }

  private static ExecResult write(Host host) {
    return skep(host, "node", "update", "--label-add", "n=" + System.nanoTime(), host.name())
        .orThrow();
  }

  private static long fetchPage(Host host) throws IOException {
    URLConnection connection =
        URI.create("http://" + host.address() + ":8080/").toURL().openConnection();
    connection.setConnectTimeout(HTTP_TIMEOUT_MILLIS);
    connection.setReadTimeout(HTTP_TIMEOUT_MILLIS);
    connection.setRequestProperty("Connection", "close");
    try (InputStream page = connection.getInputStream()) {
      return page.transferTo(OutputStream.nullOutputStream());
    }
  }

  /** Repeats a request until the rotations are done, and records its failures. */
  private Thread repeat(Callable<?> request) {
    return Thread.ofPlatform()
        .start(() -> {
          while (!done.get()) {
            try {
              request.call();
              Thread.sleep(REQUEST_INTERVAL_MILLIS);
            } catch (Exception e) {
              failures.add(e.toString());
            }
          }
        });
  }
}
