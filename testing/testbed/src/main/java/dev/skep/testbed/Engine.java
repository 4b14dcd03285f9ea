package dev.skep.testbed;

import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** Manages the Docker Engine on a test bed host. */
final class Engine {
  private static final String PROCESS = "dockerd";

  /**
   * Timeout for engine startup. It normally takes under a second, but longer on a loaded machine or
   * with many containers to restore.
   */
  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

  /**
   * Timeout for Docker Engine shutdown. It exceeds the engine's 15-second grace period for stopping
   * containers.
   */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  /** The oldest API version that Docker Engine 29.0 accepts. */
  static final String ENGINE_29_MIN_API = "1.44";

  /** The other defaults of Engine 29. The hard limit is lower, so that any machine allows it. */
  private static final String ENGINE_29_SETTINGS =
      """
      "features": {"containerd-snapshotter": true},
      "default-ulimits": {"nofile": {"Name": "nofile", "Soft": 1024, "Hard": 16384}},
      """;

  private final Host host;
  private final Path config;

  Engine(Host host) {
    this.host = host;
    this.config = host.directory().resolve("dockerd.json");
  }

  /** Starts the engine and waits until it responds. */
  void start(TestBed bed) {
    TestBedDirectory.write(config, configuration(bed));
    ProcessSpec spec =
        ProcessSpec.of(PROCESS, PROCESS, "--config-file", config.toString())
            // containerd writes its dumps to this directory.
            .env("TMPDIR", host.logs().toString());
    HostProcess process =
        host.start(
            host.imitatesEngine29() ? spec.env("DOCKER_MIN_API_VERSION", ENGINE_29_MIN_API) : spec);
    boolean finished =
        Wait.until(START_TIMEOUT, () -> isResponding(host.dockerSocket()) || !process.isAlive());
    if (!finished || !process.isAlive()) {
      throw new TestBedException(
          "the Docker Engine on %s %s; last lines of %s:%n%s"
              .formatted(
                  host.name(),
                  finished ? "exited during startup" : "did not respond within " + START_TIMEOUT,
                  process.log(),
                  process.logTail(8)));
    }
  }

  Optional<HostProcess> process() {
    return host.process(PROCESS).filter(HostProcess::isAlive);
  }

  /** Kills the engine with SIGKILL. Containers keep running, as they do after an engine crash. */
  void kill() {
    process().ifPresent(HostProcess::kill);
  }

  /** Stops the engine gracefully. Containers keep running only if live restore is enabled. */
  void stop() {
    process()
        .ifPresent(running -> {
          running.terminate();
          // Like systemd, this kills an engine whose shutdown hangs.
          if (!Wait.until(STOP_TIMEOUT, () -> !running.isAlive())) {
            running.kill();
          }
          running.waitFor(STOP_TIMEOUT);
        });
  }

  private String configuration(TestBed bed) {
    // Use the cgroupfs driver, because the systemd driver would create cgroups that outlive the
    // test bed.
    return """
    {
      "hosts": ["unix:///run/docker.sock"],
      "data-root": "%s",
      "cgroup-parent": "/%s/%s",
      "exec-opts": ["native.cgroupdriver=cgroupfs"],
      "insecure-registries": ["%s/32"],
      %s"live-restore": %s
    }
    """
        .formatted(
            host.directory().resolve("docker"),
            bed.controlGroup(),
            host.name(),
            bed.addresses().registry(),
            (host.imitatesEngine29() ? ENGINE_29_SETTINGS : "") + host.engineSettings(),
            bed.spec().liveRestore());
  }

  /** Returns whether an engine responds to a ping on the given socket. */
  static boolean isResponding(Path socket) {
    try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      channel.connect(UnixDomainSocketAddress.of(socket));
      channel.write(
          ByteBuffer.wrap(
              "GET /_ping HTTP/1.0\r\nHost: engine\r\n\r\n".getBytes(StandardCharsets.US_ASCII)));
      ByteBuffer response = ByteBuffer.allocate("HTTP/1.x 200".length());
      while (response.hasRemaining() && channel.read(response) >= 0) {
        // Keep reading until the status code has arrived.
      }
      return new String(response.array(), StandardCharsets.US_ASCII).endsWith(" 200");
    } catch (IOException e) {
      return false;
    }
  }
}
