package dev.skep.bench.swarm;

import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * A three-manager cluster that is controlled through the Docker CLI.
 *
 * @param name the name of the orchestrator
 * @param host the host of the manager that receives commands
 * @param socket the socket on which that manager listens
 */
record Cluster(String name, Host host, Path socket) {
  /** The process name of skep's daemon on a host. */
  static final String DAEMON = "skepd";

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final int LOG_LINES = 20;

  /** Creates a Docker Swarm cluster from the test bed's engines. */
  static Cluster swarm(TestBed bed) {
    Host first = bed.host(1);
    Cluster swarm = new Cluster("swarm", first, first.dockerSocket());
    swarm.docker("swarm", "init", "--advertise-addr", first.address());
    String token = swarm.docker("swarm", "join-token", "-q", "manager").text();
    for (Host host : bed.hosts().subList(1, bed.hosts().size())) {
      host.docker("swarm", "join", "--token", token, first.address() + ":2377").orThrow();
    }
    swarm.awaitReady(bed.hosts().size());
    return swarm;
  }

  /** Creates a skep cluster on the same hosts, using the given distribution. */
  static Cluster skep(TestBed bed, Path distribution) {
    bed.hosts().forEach(host -> startDaemon(host, distribution));
    Host first = bed.host(1);
    skep(distribution, first, "swarm", "init");
    // skep uses different ports when it runs alongside Swarm. The printed join command includes
    // them.
    String joinInstructions = skep(distribution, first, "swarm", "join-token", "manager").stdout();
    String[] join =
        joinInstructions.substring(joinInstructions.indexOf("swarm join")).strip().split(" ");
    for (Host host : bed.hosts().subList(1, bed.hosts().size())) {
      ExecResult joined = run(distribution, host, join);
      // On a busy machine, the join may continue after the command has exited.
      if (!joined.stderr().contains("will continue in the background")) {
        joined.orThrow();
      }
    }
    Cluster skep = new Cluster("skep", first, socket(first));
    skep.awaitReady(bed.hosts().size());
    return skep;
  }

  /** Starts skep's daemon on a host and waits until it is listening. */
  static void startDaemon(Host host, Path distribution) {
    HostProcess daemon =
        host.start(
            ProcessSpec.of(
                DAEMON,
                distribution.resolve("bin/skepd").toString(),
                "--data-dir",
                host.directory().resolve("skep").toString(),
                "--socket",
                socket(host).toString(),
                "--engine",
                "unix://" + host.dockerSocket()));
    await(
        "skepd on " + host.name(),
        () -> {
          if (!daemon.isAlive()) {
            throw new TestBedException(daemon + " exited:\n" + daemon.logTail(LOG_LINES));
          }
          return Files.exists(socket(host));
        });
  }

  private static Path socket(Host host) {
    return host.runDirectory().resolve("skep.sock");
  }

  /** Runs the skep command against the daemon on a host. */
  static ExecResult skep(Path distribution, Host host, String... arguments) {
    return run(distribution, host, arguments).orThrow();
  }

  private static ExecResult run(Path distribution, Host host, String... arguments) {
    return Command.of(List.of(distribution.resolve("bin/skep").toString()), arguments)
        .withEnvironment(Map.of("SKEP_SOCKET", socket(host).toString()))
        .run();
  }

  /** Runs the Docker CLI against the manager. */
  ExecResult docker(String... arguments) {
    return host.docker(socket, arguments).orThrow();
  }

  /** Waits until the manager reports the given number of nodes as ready. */
  void awaitReady(int nodes) {
    await(
        nodes + " nodes of " + name + " to be ready",
        () ->
            host.docker(socket, "node", "ls", "--format", "{{.Status}}")
                    .stdout()
                    .lines()
                    .filter("Ready"::equals)
                    .count()
                == nodes);
  }

  /** Makes a node a manager unless it is one, and waits until it is reachable. */
  void promote(Host node) {
    docker("node", "promote", node.name());
    await(
        node.name() + " to be a manager of " + name,
        () ->
            host.docker(
                    socket, "node", "inspect", "-f", "{{.ManagerStatus.Reachability}}", node.name())
                .stdout()
                .startsWith("reachable"));
  }

  /** Polls until the condition holds, and throws an exception on timeout. */
  static void await(String description, BooleanSupplier condition) {
    if (!Wait.until(TIMEOUT, condition)) {
      throw new TestBedException(
          "timed out after " + TIMEOUT.toSeconds() + " s waiting for " + description);
    }
  }
}
