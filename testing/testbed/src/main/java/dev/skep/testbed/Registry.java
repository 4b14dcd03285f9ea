package dev.skep.testbed;

import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * An image registry on a dedicated test bed host. It serves plain HTTP, so every Docker Engine in
 * the test bed is configured to accept it as an insecure registry.
 */
public final class Registry {
  static final int PORT = 5000;
  static final String HOST_NAME = "registry";
  private static final String PROCESS = "docker-registry";
  private static final int PRIVATE_PORT = 5001;

  /** The username for the registry started by {@link #startPrivate}. */
  public static final String USER = "ann";

  public static final String PASSWORD = "s3cret-of-the-registry";

  /** The password hash in htpasswd format, with a low bcrypt cost. */
  private static final String PASSWORD_HASH =
      "$2b$05$abcdefghijklmnopqrstuuW1e3orFpi1hSyUIjjQsvB7886Cb.S5.";

  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);
  private static final int CONNECT_TIMEOUT_MILLIS = 1000;

  private final Host host;

  Registry(Host host) {
    this.host = host;
  }

  /** Returns the registry address that prefixes image references, such as "10.87.0.250:5000". */
  public String address() {
    return host.address() + ":" + PORT;
  }

  /**
   * Returns the registry's host, which has no engine. Disconnect or kill it to simulate a registry
   * outage.
   */
  public Host host() {
    return host;
  }

  /** Starts the registry and waits until it accepts connections. Its host must be running. */
  public void start() {
    start(PROCESS, PORT, "");
  }

  /**
   * Starts a second registry that serves the same images but requires {@link #USER} to
   * authenticate. It runs until the host goes down.
   *
   * @return the address of the private registry
   */
  public String startPrivate() {
    Path users = host.directory().resolve("registry.users");
    TestBedDirectory.write(users, USER + ":" + PASSWORD_HASH + "\n");
    start(
        PROCESS + "-private",
        PRIVATE_PORT,
        "auth: {htpasswd: {realm: bed, path: \"%s\"}}%n".formatted(users));
    return host.address() + ":" + PRIVATE_PORT;
  }

  /** Returns the lines of the public registry's access log, in the combined log format. */
  public List<String> requests() {
    return TestBedDirectory.read(host.process(PROCESS).orElseThrow().log())
        .orElse("")
        .lines()
        .toList();
  }

  private void start(String name, int port, String authConfig) {
    Path config = host.directory().resolve(name + ".yml");
    TestBedDirectory.write(
        config,
        """
        version: 0.1
        log: {level: warn}
        storage:
          filesystem: {rootdirectory: %s}
          delete: {enabled: true}
        http: {addr: "%s:%d"}
        """
                .formatted(host.directory().resolve("images"), host.address(), port)
            + authConfig);
    HostProcess process = host.start(ProcessSpec.of(name, PROCESS, "serve", config.toString()));
    Wait.until(START_TIMEOUT, () -> acceptsConnections(port) || !process.isAlive());
    if (!process.isAlive() || !acceptsConnections(port)) {
      throw new TestBedException(
          "the registry at %s:%d failed to start; last lines of %s:%n%s"
              .formatted(host.address(), port, process.log(), process.logTail(5)));
    }
  }

  private boolean acceptsConnections(int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host.address(), port), CONNECT_TIMEOUT_MILLIS);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
