package dev.skep.testbed.demo;

import static dev.skep.testbed.demo.Demo.VOTE_SERVICE;
import static dev.skep.testbed.demo.Demo.await;
import static dev.skep.testbed.demo.Demo.printHeading;

import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The demo that needs neither root nor Docker. It runs three real skepd processes on loopback
 * addresses, with the simulated container runtime.
 *
 * @param processes owns the daemons and their files
 * @param skepd the command that starts skepd
 * @param skep the path of the skep executable
 * @param runner runs all skep commands except the dashboard
 * @param stack the Compose file of the voting example
 */
public record SimulatedDemo(
    DemoProcesses processes, List<String> skepd, Path skep, CliRunner runner, Path stack) {
  private record Node(String name, String apiAddress, String raftAddress, Cli cli) {}

  /**
   * Runs the demo and leaves the cluster running.
   *
   * @return the sign-in link of the dashboard
   * @throws TestBedException if a step fails or times out
   */
  public String run() {
    printHeading(
        "Starting skepd three times. The first creates a cluster, and the others join as managers.");
    List<Node> nodes = List.of(node(1), node(2), node(3));
    nodes.forEach(this::start);
    nodes.forEach(this::awaitReady);
    Node leader = nodes.getFirst();
    leader.cli().show("swarm", "init", "--advertise-addr", leader.apiAddress());
    String token = leader.cli().read("swarm", "join-token", "-q", "manager");
    for (Node node : nodes.subList(1, nodes.size())) {
      node.cli()
          .showJoin(
              "swarm",
              "join",
              "--token",
              token,
              "--advertise-addr",
              node.apiAddress(),
              leader.apiAddress());
    }
    Cli cli = nodes.get(1).cli();
    cli.show("node", "ls");

    printHeading(
        "Deploying a Compose file as a stack in one transaction, and scaling a service to six replicas.");
    cli.show("node", "update", "--label-add", "storage=yes", nodes.get(1).name());
    cli.show("apply", "-f", stack.toString(), "--wait");
    cli.show("service", "scale", "--detach", VOTE_SERVICE + "=6");
    await("six replicas to run", () -> cli.runningTasks(VOTE_SERVICE).size() == 6);
    cli.show("service", "ps", VOTE_SERVICE);
    cli.show("route", "ls");

    printHeading(
        "Killing the leader, "
            + leader.name()
            + ". The other managers elect a new leader, which replaces the lost tasks when the node's heartbeat times out.");
    processes.kill(leader.name());
    await(
        "the remaining nodes to run all six replicas",
        () ->
            cli.runningTasks(VOTE_SERVICE).stream()
                    .filter(task -> !task.contains(leader.name()))
                    .count()
                == 6);
    cli.show("node", "ls");
    cli.show("service", "ps", VOTE_SERVICE);

    printHeading("Restarting " + leader.name() + ". It rejoins automatically.");
    start(leader);
    awaitReady(leader);
    await(leader.name() + " to rejoin", cli::allNodesAreUp);
    cli.show("node", "ls");

    String dashboard = processes.startDashboard(cli);
    Demo.printNextSteps(
        cli,
        dashboard,
        "The containers are simulated, so the voting pages, container logs and `skep exec` are not available.");
    return dashboard;
  }

  /** Reserves the ports of a node, which keeps them while the node is stopped. */
  private Node node(int number) {
    String name = "node-" + number;
    String host = "127.0.0.1" + number;
    try {
      Path home = Files.createDirectories(processes.directory().resolve(name));
      return new Node(
          name,
          host + ":" + ReservedPorts.reserve(),
          host + ":" + ReservedPorts.reserve(),
          new Cli(skep, home.resolve("skep.sock"), runner));
    } catch (IOException e) {
      throw new TestBedException("cannot prepare " + name + " on " + host + ": " + e, e);
    }
  }

  private void start(Node node) {
    Path socket = node.cli().socket();
    // An empty configuration file keeps the settings of an installed skepd out of the demo.
    Command command =
        Command.of(
            skepd,
            "--config=/dev/null",
            "--runtime=simulated",
            "--data-dir=" + socket.resolveSibling("data"),
            "--socket=" + socket,
            "--listen-addr=" + node.apiAddress(),
            "--raft-addr=" + node.raftAddress());
    processes.start(
        node.name(), command.withEnvironment(Map.of("SKEPD_SIMULATED_HOSTNAME", node.name())));
  }

  private void awaitReady(Node node) {
    processes.awaitReady(
        node.name(),
        () -> {
          try (SocketChannel connection =
              SocketChannel.open(UnixDomainSocketAddress.of(node.cli().socket()))) {
            return connection.isConnected();
          } catch (IOException notListening) {
            return false;
          }
        });
  }
}
