package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.state.Samples;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.AotCache;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * A cluster of managers that run in separate processes and communicate over loopback with mutual
 * TLS.
 */
final class ManagerCluster implements AutoCloseable {
  private final List<ManagerProcess> managers = new ArrayList<>();

  ManagerCluster(Path directory, int count, String... jvmOptions)
      throws IOException, GeneralSecurityException {
    this(directory, count, Map.of(), jvmOptions);
  }

  /**
   * Starts the managers.
   *
   * @param directories custom directories by manager index; other managers use a subdirectory of
   *     {@code directory}
   */
  ManagerCluster(Path directory, int count, Map<Integer, Path> directories, String... jvmOptions)
      throws IOException, GeneralSecurityException {
    this(directory, directories, Collections.nCopies(count, cachedCommand(List.of())), jvmOptions);
  }

  /**
   * Starts the managers with a launcher prefix on their command lines. See {@link ManagerProcess}.
   */
  ManagerCluster(Path directory, int count, List<String> launcher, String... jvmOptions)
      throws IOException, GeneralSecurityException {
    this(directory, Map.of(), Collections.nCopies(count, cachedCommand(launcher)), jvmOptions);
  }

  private ManagerCluster(
      Path directory,
      Map<Integer, Path> directories,
      List<List<String>> commands,
      String... jvmOptions)
      throws IOException, GeneralSecurityException {
    TestAuthority authority = new TestAuthority();
    Map<Id, Integer> ports = reservePorts(commands.size());
    int number = 0;
    for (Id id : ports.keySet()) {
      Path managerDirectory = directories.getOrDefault(number, directory.resolve("m" + number));
      Files.createDirectories(managerDirectory);
      authority.writeManager(id.toString(), managerDirectory.resolve("keys.p12"));
      managers.add(
          new ManagerProcess(
              id, managerDirectory, ports, commands.get(number), List.of(jvmOptions)));
      number++;
    }
  }

  /**
   * Returns the command that starts a manager with this JVM's options and a class cache. Without
   * the cache, tests that restart managers spend most of their time loading classes.
   */
  private static List<String> cachedCommand(List<String> launcher) {
    List<String> options =
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
            .filter(a -> a.startsWith("--") || a.startsWith("-XX:") || a.startsWith("-Dio.netty."))
            .toList();
    String classPath =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    List<String> command = new ArrayList<>(launcher);
    command.addAll(
        AotCache.forCurrentModule()
            .command(options, classPath, ManagerMain.class, ManagerCluster::runTraining));
    return command;
  }

  private static void runTraining(List<String> command) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("manager-training");
    List<String> peer = command.stream().filter(word -> !word.startsWith("-XX:AOT")).toList();
    try (ManagerCluster cluster = new ManagerCluster(directory, Map.of(), List.of(command, peer));
        Ledger ledger = new Ledger(cluster, new Random(0))) {
      ledger.write(20);
      cluster.all().getFirst().stop();
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    } finally {
      Command.of("rm", "-r", directory.toString()).run().orThrow();
    }
  }

  private static Map<Id, Integer> reservePorts(int count) {
    Map<Id, Integer> ports = new LinkedHashMap<>();
    for (int i = 0; i < count; i++) {
      ports.put(Samples.id("manager " + i), ReservedPorts.reserve());
    }
    return ports;
  }

  List<ManagerProcess> all() {
    return managers;
  }

  Optional<ManagerProcess> currentLeader() {
    return managers.stream()
        .filter(ManagerProcess::isLeader)
        .max((a, b) -> Long.compare(term(a), term(b)));
  }

  private static long term(ManagerProcess manager) {
    String view = manager.call("view");
    return view.equals("exited") ? 0 : Long.parseLong(view.split(" ")[0]);
  }

  ManagerProcess leader() {
    await("a leader", 300, () -> currentLeader().isPresent());
    return currentLeader().orElseGet(this::leader);
  }

  static void await(String description, long seconds, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("timed out after " + seconds + " s waiting for " + description);
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
    }
  }

  @Override
  public void close() {
    for (ManagerProcess manager : managers) {
      manager.close();
    }
  }
}
