package dev.skep.server;

import dev.skep.server.daemon.Skepd;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.AotCache;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Wait;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Builds the command that starts skepd as a separate process from the test class path. */
public final class SkepdCommand {
  private static final List<String> JVM_OPTIONS =
      List.of(
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-Xmx256m",
          "-XX:+ExitOnOutOfMemoryError",
          "--add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED",
          "--add-opens=java.base/java.util=ALL-UNNAMED",
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow");

  private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(2);

  private SkepdCommand() {}

  /**
   * Returns the command line, to which the caller appends skepd's flags. Benchmarks set {@code
   * skep.dist} to the directory of a distribution so that they measure the released build.
   */
  public static List<String> commandLine() {
    String distribution = System.getProperty("skep.dist", "");
    if (!distribution.isEmpty()) {
      return List.of(Path.of(distribution, "bin", "skepd").toAbsolutePath().toString());
    }
    return AotCache.forCurrentModule()
        .command(
            JVM_OPTIONS,
            System.getProperty("java.class.path"),
            Skepd.class,
            SkepdCommand::runTraining);
  }

  /** Returns the command line without a class cache, whose creation takes several starts' time. */
  public static List<String> uncached() {
    return withClassPath(System.getProperty("java.class.path"));
  }

  /** Returns the command line with a directory whose classes replace those of this build. */
  public static List<String> withOverlay(Path classes) {
    return withClassPath(classes + File.pathSeparator + System.getProperty("java.class.path"));
  }

  private static List<String> withClassPath(String classPath) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM_OPTIONS);
    // Without a class cache, a start is mostly class loading. See testing/jvm.options.
    command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"));
    command.addAll(List.of("-XX:MetaspaceSize=128m", "-XX:CompileThresholdScaling=10"));
    command.addAll(List.of("-cp", classPath, Skepd.class.getName()));
    return command;
  }

  private static void runTraining(List<String> command) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("skepd-training");
    Path socket = directory.resolve("s");
    File log = directory.resolve("log").toFile();
    List<String> arguments = new ArrayList<>(command);
    arguments.addAll(List.of("--runtime", "simulated", "--data-dir", directory + "/data"));
    arguments.addAll(List.of("--socket", socket.toString()));
    arguments.add("--listen-addr=127.0.0.1:" + ReservedPorts.reserve());
    arguments.add("--raft-addr=127.0.0.1:" + ReservedPorts.reserve());
    Process daemon =
        new ProcessBuilder(arguments).redirectErrorStream(true).redirectOutput(log).start();
    try {
      InProcessCli skep = new InProcessCli(directory, Map.of("SKEP_SOCKET", socket.toString()));
      // The socket file exists briefly before the daemon accepts connections.
      if (!Wait.until(STARTUP_TIMEOUT, () -> skep.run("info").succeeded() || !daemon.isAlive())) {
        throw new AssertionError("skepd did not become ready: " + Files.readString(log.toPath()));
      }
      // The recording JVM is slow, so the first election can time out on a busy machine.
      Wait.until(
          STARTUP_TIMEOUT,
          () ->
              skep.run("swarm", "init", "--advertise-addr", "127.0.0.1").succeeded()
                  || skep.run("node", "ls").succeeded());
      skep.run("service", "create", "--name", "web", "--replicas", "2", "web:1").orThrow();
      skep.run("service", "ps", "web").orThrow();
      skep.run("node", "ls").orThrow();
    } finally {
      daemon.destroy();
      daemon.waitFor();
      Command.of("rm", "-r", directory.toString()).run().orThrow();
    }
  }
}
