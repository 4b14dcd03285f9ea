package dev.skep.testbed.demo;

import static dev.skep.testbed.demo.Demo.VOTE_SERVICE;
import static dev.skep.testbed.demo.Demo.await;
import static dev.skep.testbed.demo.Demo.printHeading;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The three-host demo. Each host is simulated with Linux namespaces and runs its own Docker Engine.
 */
record ThreeHostDemo(Path directory, DemoProcesses processes, Path distribution, Path stack) {

  private static final int LOG_LINES = 20;

  /**
   * The package cache in the build directory, which is shared with later demo runs and with the
   * tests.
   */
  private static final Path PACKAGE_CACHE = Path.of("target", "packages");

  void run() {
    printHeading(
        "Starting three hosts on this machine, each a network namespace with its own Docker"
            + " Engine.");
    TestBed bed = TestBed.builder(directory).hosts(3).registry(true).detached().start();
    bed.hosts().forEach(host -> System.out.println("  " + host.name() + "  " + host.address()));
    Path images = publishImages(bed);

    printHeading(
        "Starting skepd on each host. The first creates a cluster, and the others join as"
            + " managers.");
    bed.hosts().forEach(this::startDaemon);
    Cli first = cli(bed.host(1));
    first.show("swarm", "init");
    String token = first.read("swarm", "join-token", "-q", "manager");
    for (Host host : List.of(bed.host(2), bed.host(3))) {
      cli(host).showJoin("swarm", "join", "--token", token, bed.host(1).address() + ":2377");
    }
    first.show("node", "ls");

    printHeading(
        "Deploying a Compose file as a stack in one transaction, and waiting until it is running.");
    first.show("node", "update", "--label-add", "storage=yes", bed.host(2).name());
    Path ingress = write(bed, "ingress.yml", ExampleImages.publishProxy(bed, PACKAGE_CACHE));
    first.read("apply", "-f", ingress.toString());
    first.show("apply", "--env-file", images.toString(), "-f", stack.toString(), "--wait");
    first.show("stack", "ps", "voting");

    printHeading(
        "Cats or dogs? Voting on one host and reading the result on another (web → queue → worker →"
            + " database → web).");
    System.out.println("The host addresses are local to this machine, so run curl here.");
    await("a vote to be accepted", () -> VotingClient.vote(bed.host(1), "a"));
    await("the vote to be counted", () -> VotingClient.showResultIf(bed.host(3), "Cats 1, dogs 0"));

    printHeading(
        "The stack has a route, so every host serves the voting page over HTTPS. The name is"
            + " private, so the cluster's CA has signed its certificate.");
    Prerequisites.ensureForTutorial();
    Path ca = write(bed, "ca.pem", first.read("swarm", "ca") + "\n");
    await("the route", () -> VotingClient.showRoutedPage(bed.host(2), ca));
    first.show("route", "ls");

    printHeading("Scaling the voting service from two replicas to six.");
    first.show("service", "scale", VOTE_SERVICE + "=6");
    await("six replicas to run", () -> first.runningTasks(VOTE_SERVICE).size() == 6);
    first.show("service", "ps", VOTE_SERVICE);

    Host lost = bed.host(3);
    printHeading("Powering off " + lost.name() + " without warning. Its containers are lost.");
    lost.killHard();
    await(lost.name() + " to be down", () -> first.read("node", "ls").contains("Down"));
    await(
        "the remaining hosts to run all six replicas",
        () -> first.runningTasks(VOTE_SERVICE).size() == 6);
    first.show("node", "ls");
    first.show("service", "ps", VOTE_SERVICE);
    System.out.println(
        "\nThe tasks on "
            + lost.name()
            + " still show Running, the last state that the node reported. Their desired state is"
            + " Shutdown, and they have been replaced.");
    await("a vote to be accepted", () -> VotingClient.vote(bed.host(1), "b"));

    printHeading(
        "Powering the host back on. It rejoins automatically and accepts new tasks, but existing"
            + " tasks are not moved back.");
    lost.boot();
    startDaemon(lost);
    await(lost.name() + " to rejoin", first::allNodesAreUp);
    first.show("node", "ls");
    await("both votes to be counted", () -> VotingClient.showResultIf(lost, "Cats 1, dogs 1"));

    printNextSteps(bed.host(1), images);
  }

  /** Publishes the images and writes their names to an env file for the stack. */
  private static Path publishImages(TestBed bed) {
    Map<String, String> variables = ExampleImages.VOTING.publish(bed, PACKAGE_CACHE);
    return write(
        bed,
        "images.env",
        variables.entrySet().stream()
            .map(entry -> entry.getKey() + "=" + entry.getValue() + "\n")
            .collect(Collectors.joining()));
  }

  /** Writes a file to the test bed's directory, so that it is removed with the test bed. */
  private static Path write(TestBed bed, String name, String text) {
    Path file = bed.host(1).directory().resolve(name);
    try {
      return Files.writeString(file, text);
    } catch (IOException e) {
      throw new TestBedException("cannot write " + file + ": " + e, e);
    }
  }

  private void printNextSteps(Host host, Path images) {
    String notes =
"""
To preview changes to the stack: skep apply --env-file %1$s -f %2$s --dry-run
To open a shell on %3$s, run as root: %4$s bash
From this machine, vote at http://%5$s:5000/ and see the results at http://%5$s:5001/.\
"""
            .formatted(
                images,
                stack.toAbsolutePath(),
                host.name(),
                String.join(" ", host.commandPrefix()),
                host.address());
    Demo.printNextSteps(cli(host), processes.startDashboard(cli(host)), notes);
  }

  private Cli cli(Host host) {
    return new Cli(distribution.resolve("bin/skep"), socket(host), CliRunner.PROCESSES);
  }

  private static Path socket(Host host) {
    return host.runDirectory().resolve("skep.sock");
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
            throw new TestBedException(
                "skepd on " + host.name() + " exited:\n" + daemon.logTail(LOG_LINES));
          }
          return Files.exists(socket(host));
        });
  }
}
