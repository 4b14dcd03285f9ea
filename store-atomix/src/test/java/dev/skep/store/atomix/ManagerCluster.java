package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.state.Samples;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
    this(directory, count, directories, List.of(), jvmOptions);
  }

  /**
   * Starts the managers with a launcher prefix on their command lines. See {@link ManagerProcess}.
   */
  ManagerCluster(Path directory, int count, List<String> launcher, String... jvmOptions)
      throws IOException, GeneralSecurityException {
    this(directory, count, Map.of(), launcher, jvmOptions);
  }

  private ManagerCluster(
      Path directory,
      int count,
      Map<Integer, Path> directories,
      List<String> launcher,
      String... jvmOptions)
      throws IOException, GeneralSecurityException {
    TestAuthority authority = new TestAuthority();
    Map<Id, Integer> ports = freePorts(count);
    int number = 0;
    for (Id id : ports.keySet()) {
      Path managerDirectory = directories.getOrDefault(number, directory.resolve("m" + number));
      Files.createDirectories(managerDirectory);
      authority.writeManager(id.toString(), managerDirectory.resolve("keys.p12"));
      managers.add(new ManagerProcess(id, managerDirectory, ports, launcher, List.of(jvmOptions)));
      number++;
    }
  }

  private static Map<Id, Integer> freePorts(int count) throws IOException {
    Map<Id, Integer> ports = new LinkedHashMap<>();
    List<ServerSocket> sockets = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
      sockets.add(socket);
      ports.put(Samples.id("manager " + i), socket.getLocalPort());
    }
    for (ServerSocket socket : sockets) {
      socket.close();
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
