package dev.skep.testbed.demo;

import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The demo for non-root users. It runs a single node, using the local Docker Engine if it is
 * accessible.
 */
record SingleNodeDemo(Path directory, Path distribution, Path stack) {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Path ENGINE = Path.of("/var/run/docker.sock");
  private static final String PID_FILE = "skepd.pid";
  private static final String NODE = "node";

  void run() {
    boolean engine = Files.isWritable(ENGINE);
    System.out.println(
        """
        You are not root, so this demo runs one node instead of three hosts and skips failover.
        Run `make demo` as root for the full demo.\
        """);
    System.out.println(
        engine
            ? "Using the local Docker Engine at " + ENGINE + "."
            : "No Docker Engine is accessible at %s, so containers are simulated."
                .formatted(ENGINE));
    Cli cli =
        new Cli(
            distribution.resolve(
                "\nTo deploy the example, choose a locally available image and run:"),
            start(engine));
    cli.show("swarm", "init", "--advertise-addr", "127.0.0.1");
    cli.show("node", "ls");
    if (engine) {
      System.out.println("\nTo deploy the example, choose an image that your engine has and run:");
      System.out.println("  export SKEP_SOCKET=" + cli.socket());
      System.out.println("  HELLO_IMAGE=… " + cli.executable() + " apply -f " + stack + " --wait");
    } else {
      cli.show("apply", "-f", stack.toString(), "--wait");
      cli.show("service", "ps", "hello_web");
      System.out.println(
          "\nRun `export SKEP_SOCKET=" + cli.socket() + "` to keep using the cluster.");
    }
    System.out.println("Run `make demo-down` to remove the demo.");
  }

  private Path start(boolean engine) {
    Path home = directory.resolve(NODE);
    Path socket = home.resolve("skep.sock");
    try {
      Files.createDirectories(home);
      Process daemon =
          new ProcessBuilder(
                  List.of(
                      distribution.resolve("bin/skepd").toString(),
                      "--data-dir",
                      home.resolve("data").toString(),
                      "--socket",
                      socket.toString(),
                      "--runtime",
                      engine ? "docker" : "simulated"))
              .redirectErrorStream(true)
              .redirectOutput(home.resolve("skepd.log").toFile())
              .start();
      Files.writeString(home.resolve(PID_FILE), String.valueOf(daemon.pid()));
      if (!Wait.until(TIMEOUT, () -> Files.exists(socket) || !daemon.isAlive())
          || !daemon.isAlive()) {
        throw new TestBedException(
            "skepd did not start:\n" + Files.readString(home.resolve("skepd.log")));
      }
      return socket;
    } catch (IOException e) {
      throw new TestBedException("cannot start skepd: " + e.getMessage(), e);
    }
  }

  /**
   * Stops the daemon launched by {@link #start} and deletes its files. The process is left alone if
   * its PID has been reused.
   */
  static void remove(Path directory) {
    Path home = directory.resolve(NODE);
    if (!Files.isDirectory(home)) {
      return;
    }
    try {
      Path pidFile = home.resolve(PID_FILE);
      if (Files.exists(pidFile)) {
        stopDaemon(Long.parseLong(Files.readString(pidFile).strip()), home);
      }
      try (Stream<Path> files = Files.walk(home)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    } catch (IOException e) {
      throw new TestBedException("cannot remove " + home + ": " + e.getMessage(), e);
    }
  }

  private static void stopDaemon(long pid, Path home) {
    ProcessHandle.of(pid)
        .filter(process ->
            process.info().arguments().map(List::of).orElse(List.of()).stream()
                .anyMatch(argument -> argument.startsWith(home.toString())))
        .ifPresent(process -> {
          process.destroy();
          if (!Wait.until(TIMEOUT, () -> !process.isAlive())) {
            process.destroyForcibly();
          }
        });
  }
}
