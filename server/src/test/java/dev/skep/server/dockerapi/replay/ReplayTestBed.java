package dev.skep.server.dockerapi.replay;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.image.Layer;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A test bed that matches the hosts on which the captures were recorded. Each host has the newest
 * engine, the required images, and a daemon that is not part of a cluster.
 */
final class ReplayTestBed implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int LOG_LINES = 60;

  /**
   * A shell command that keeps the container running even without a terminal. A plain shell would
   * exit immediately, and its service would restart it repeatedly.
   */
  private static final String SHELL = "[ -t 0 ] && exec sh; exec /bin/sleep 100000";

  private static final List<Image> IMAGES =
      List.of(
          Image.of("busybox:latest", "sh", "-c", SHELL),
          Image.of("alpine:latest", "sh"),
          webImage("nginx:latest"),
          webImage("nginx:1.22"),
          webImage("nginx:1.22.0"),
          webImage("httpd:latest"),
          webImage("katacoda/docker-http-server:latest"));

  private final TestBed bed;
  private final List<String> skepd;
  private final List<RecordingProxy> taps = new ArrayList<>();

  private ReplayTestBed(TestBed bed, List<String> skepd) {
    this.bed = bed;
    this.skepd = skepd;
  }

  /**
   * Starts the hosts and their daemons.
   *
   * @param skepd the command that starts a daemon, without flags
   */
  static ReplayTestBed start(Path directory, int hosts, List<String> skepd) throws IOException {
    TestBed bed =
        TestBed.builder(directory)
            .hosts(hosts)
            .engines(Engines.configuredOr(Engines.NEWEST))
            .liveRestore(false)
            .start();
    ReplayTestBed started = new ReplayTestBed(bed, skepd);
    try {
      load(bed, IMAGES);
      started.startDaemon();
    } catch (RuntimeException | AssertionError | IOException e) {
      started.close();
      throw e;
    }
    return started;
  }

  /**
   * Loads images into all engines. Their containers exit promptly when stopped, unlike those in the
   * captures, which took ten seconds.
   */
  private static void load(TestBed bed, List<Image> images) {
    bed.images().with(Layer.ofFiles("replay", List.of("bin/sleep"))).load(bed.hosts(), images);
  }

  /** Loads additional images into all engines. */
  void load(List<Image> images) {
    load(bed, images);
  }

  /**
   * Returns a stand-in for a well-known web server image. It serves a page that contains the image
   * name.
   */
  static Image webImage(String name) {
    return Image.of(name, "skep-web").env("VERSION", name).port(80);
  }

  /** Starts the daemons on a running test bed. */
  static ReplayTestBed on(TestBed bed, List<String> skepd) throws IOException {
    ReplayTestBed started = new ReplayTestBed(bed, skepd);
    started.startDaemon();
    return started;
  }

  /** Wraps a test bed whose daemons are already running. */
  static ReplayTestBed attachTo(TestBed bed, List<String> skepd) throws IOException {
    ReplayTestBed started = new ReplayTestBed(bed, skepd);
    started.tap();
    return started;
  }

  private void startDaemon() throws IOException {
    for (Host host : bed.hosts()) {
      launch(host);
    }
    for (Host host : bed.hosts()) {
      await(host);
    }
    tap();
  }

  /** Starts the daemon on a host that has booted, and waits for its socket. */
  void startDaemon(Host host) throws IOException {
    launch(host);
    await(host);
  }

  /** Kills the daemon on a host and starts it again. Containers keep running. */
  void restartDaemon(Host host) throws IOException {
    host.process("skepd").orElseThrow().kill();
    startDaemon(host);
  }

  private void launch(Host host) throws IOException {
    Files.deleteIfExists(socket(host));
    List<String> command = new ArrayList<>(skepd);
    command.addAll(List.of("--data-dir", host.directory().resolve("skep").toString()));
    command.addAll(List.of("--socket", socket(host).toString()));
    command.addAll(List.of("--engine", "unix://" + host.dockerSocket()));
    host.start(ProcessSpec.of("skepd", command));
  }

  private static void await(Host host) {
    if (!Wait.until(TIMEOUT, () -> Files.exists(socket(host)))) {
      throw new AssertionError(host.process("skepd").orElseThrow().logTail(LOG_LINES));
    }
  }

  private void tap() throws IOException {
    for (Host host : bed.hosts()) {
      taps.add(new RecordingProxy(host.directory().resolve("tap.sock"), socket(host)));
    }
  }

  private static Path socket(Host host) {
    return host.runDirectory().resolve("skep.sock");
  }

  Host host(int number) {
    return bed.host(number);
  }

  /** Returns the recording proxy in front of a host's daemon. */
  RecordingProxy tap(int host) {
    return taps.get(host - 1);
  }

  @Override
  public void close() throws IOException {
    for (RecordingProxy tap : taps) {
      tap.close();
    }
    bed.close();
  }
}
