package dev.skep.testbed.demo;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.BedException;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** The story on three hosts, each a namespace with a Docker Engine of its own. */
record ThreeHosts(Path directory, Path distribution, Path stack) {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int LOG_LINES = 20;
  private static final String PAGES = "voting_vote";

  /** Below the folder of the build, where they serve the next demonstration, and the tests. */
  private static final Path PACKAGES = Path.of("target", "packages");

  static void remove(Path directory) {
    TestBed.remove(directory);
  }

  void play() {
    say("Three hosts on this machine: network namespaces on a bridge, a Docker Engine in each.");
    TestBed bed = TestBed.builder(directory).hosts(3).registry(true).detached().start();
    bed.hosts().forEach(host -> System.out.println("  " + host.name() + "  " + host.address()));
    Path images = publishImages(bed);

    say("skepd on each; the first begins a cluster, the others join it as managers.");
    bed.hosts().forEach(this::startDaemon);
    Cli first = cli(bed.host(1));
    first.show("swarm", "init");
    String token = first.read("swarm", "join-token", "-q", "manager");
    for (Host host : List.of(bed.host(2), bed.host(3))) {
      cli(host).show("swarm", "join", "--token", token, bed.host(1).address() + ":2377");
    }
    first.show("node", "ls");

    say("A Compose file becomes a stack: one transaction, and progress until it runs.");
    first.show("node", "update", "--label-add", "storage=yes", bed.host(2).name());
    first.show("apply", "--env-file", images.toString(), "-f", stack.toString(), "--wait");
    first.show("stack", "ps", "voting");

    say("Cats or dogs? A vote at one host: page → queue → worker → database → page at another.");
    await("a vote to be taken", () -> Poll.vote(bed.host(1), "a"));
    await("the vote to count", () -> Poll.result(bed.host(3), "Cats 1, dogs 0"));

    say("Six pages to vote on instead of two.");
    first.show("service", "scale", PAGES + "=6");
    await("six replicas to run", () -> running(first, PAGES) == 6);
    first.show("service", "ps", PAGES);

    Host lost = bed.host(3);
    say("Power off " + lost.name() + ": no goodbye, its containers are gone with it.");
    lost.killHard();
    await(lost.name() + " to be down", () -> first.read("node", "ls").contains("Down"));
    await("the survivors to run all six", () -> running(first, PAGES) == 6);
    first.show("node", "ls");
    first.show("service", "ps", PAGES);
    await("a vote to be taken", () -> Poll.vote(bed.host(1), "b"));

    say("Power on: the host comes back by itself and takes new work; nothing is moved back.");
    lost.boot();
    startDaemon(lost);
    await(
        lost.name() + " to be back",
        () -> !first.read("node", "ls").matches("(?s).*(Down|Unreachable).*"));
    first.show("node", "ls");
    await("both votes to count", () -> Poll.result(lost, "Cats 1, dogs 1"));

    leave(first, images);
  }

  /** Writes the names of the images for the stack's file, below the bed, so that it goes too. */
  private static Path publishImages(TestBed bed) {
    Map<String, String> variables = ExampleImages.VOTING.publish(bed, PACKAGES);
    Path file = bed.host(1).directory().resolve("images.env");
    try {
      return Files.write(
          file,
          variables.entrySet().stream()
              .map(each -> each.getKey() + "=" + each.getValue())
              .toList());
    } catch (IOException e) {
      throw new BedException("cannot write " + file + ": " + e, e);
    }
  }

  /** Replicas that run and shall run, as a user would count them. */
  private static long running(Cli cli, String service) {
    return cli.read("service", "ps", "--no-trunc", service)
        .lines()
        .filter(line -> line.matches(".*\\sRunning\\s+Running .*"))
        .count();
  }

  private void leave(Cli first, Path images) {
    say("The cluster stays up. Try:");
    System.out.println(
        "  export SKEP_SOCKET=" + first.socket() + " PATH=" + distribution + "/bin:$PATH");
    System.out.println("  skep watch                                   # every change, and why");
    System.out.println("  skep service scale voting_vote=9");
    System.out.println("  skep node update --availability drain node-1");
    System.out.println(
        "  skep apply --env-file " + images + " -f " + stack.toAbsolutePath() + " --dry-run");
    System.out.println("  skep stack rm voting");
    System.out.println("`make demo-down` removes every trace.");
  }

  private Cli cli(Host host) {
    return new Cli(distribution.resolve("bin/skep"), socket(host));
  }

  private static Path socket(Host host) {
    return host.run().resolve("skep.sock");
  }

  private void startDaemon(Host host) {
    HostProcess daemon =
        host.start(
            ProcessSpec.of(
                "skepd",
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
            throw new BedException(
                "skepd on " + host.name() + " ended:\n" + daemon.logTail(LOG_LINES));
          }
          return Files.exists(socket(host));
        });
  }

  private static void await(String what, BooleanSupplier condition) {
    if (!Wait.until(PATIENCE, condition)) {
      throw new BedException("waited " + PATIENCE.toSeconds() + " s in vain for " + what);
    }
  }

  private static void say(String text) {
    System.out.println("\n── " + text);
  }
}
