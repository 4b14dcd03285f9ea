package dev.skep.agent.proxy;

import dev.skep.agent.runtime.IdMapping;
import dev.skep.agent.runtime.ProxyHost;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.ProxyService;
import dev.skep.api.util.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The proxy's files on the host: one configuration directory that all proxy tasks share, and one
 * run directory per task. Only the proxy's user can read them.
 */
final class ProxyDirectory {
  /** The name under which a main file is checked before it replaces the current one. */
  static final String CANDIDATE_FILE = "candidate.cfg";

  private static final Pattern REFERENCE =
      Pattern.compile("/([0-9a-f]{64}\\.(?:map|list|pem|http))");

  private final ProxyHost host;
  private final Path root;

  ProxyDirectory(ProxyHost host) {
    this.host = host;
    this.root = host.directory();
  }

  boolean exists() {
    return Files.exists(root);
  }

  Path configDirectory() {
    return root.resolve("config");
  }

  Path runDirectory(Id task) {
    return root.resolve(task.toString());
  }

  MasterSocket socket(Id task) {
    return new MasterSocket(
        runDirectory(task).resolve(ProxyService.MASTER_SOCKET), root.resolve("s"));
  }

  /** Returns a client that one other thread can use concurrently with {@link #socket}. */
  MasterSocket probeSocket(Id task) {
    return new MasterSocket(socket(task).socket(), root.resolve("p"));
  }

  /** Like {@link #probeSocket}, for the thread of the {@link ServingProbe}. */
  MasterSocket servingSocket(Id task) {
    return new MasterSocket(socket(task).socket(), root.resolve("r"));
  }

  /** Creates the directories that a task mounts, unless they exist. */
  void prepare(Id task) throws IOException {
    host.prepareTmpfs();
    for (Path directory : List.of(configDirectory(), runDirectory(task))) {
      Files.createDirectories(directory);
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    }
  }

  /**
   * Gives a task's directories and files to the proxy's user, before its container is created. The
   * user's ID on the host can change with each restart of the engine.
   */
  void setOwner(Id task) throws IOException, RuntimeFailure {
    IdMapping ids = host.idMapping();
    synchronized (this) {
      ids.setOwner(runDirectory(task), ProxyService.UID, ProxyService.UID);
      ids.setOwner(configDirectory(), ProxyService.UID, ProxyService.UID);
      for (String name : list(configDirectory())) {
        ids.setOwner(configDirectory().resolve(name), ProxyService.UID, ProxyService.UID);
      }
    }
  }

  /** Returns the tasks that have a run directory. */
  List<Id> tasks() throws IOException {
    return list(root).stream().map(Id::tryParse).flatMap(Optional::stream).toList();
  }

  /** Returns the main file that HAProxy loads, or an empty string if there is none. */
  String readConfig() throws IOException {
    Path file = configDirectory().resolve(ProxyService.CONFIG_FILE);
    return Files.exists(file) ? Files.readString(file) : "";
  }

  /** Writes the files that are missing. */
  void add(Map<String, Bytes> files) throws IOException {
    for (Map.Entry<String, Bytes> file : files.entrySet()) {
      if (!Files.exists(configDirectory().resolve(file.getKey()))) {
        write(file.getKey(), file.getValue());
      }
    }
  }

  /** Replaces a file atomically. It gets the owner of its directory. */
  synchronized void write(String name, Bytes content) throws IOException {
    Path temporary = root.resolve("next");
    Files.write(temporary, content.toArray());
    Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString("rw-------"));
    for (String id : List.of("unix:uid", "unix:gid")) {
      Files.setAttribute(temporary, id, Files.getAttribute(configDirectory(), id));
    }
    Files.move(temporary, configDirectory().resolve(name), StandardCopyOption.ATOMIC_MOVE);
  }

  /** Deletes the files that the main file does not refer to, such as old private keys. */
  synchronized void deleteUnreferenced() throws IOException {
    Set<String> needed = new HashSet<>(Set.of(ProxyService.CONFIG_FILE, ServerSync.OVERRIDES_FILE));
    for (String name : references(readConfig())) {
      if (needed.add(name) && name.endsWith(".list")) {
        needed.addAll(references(Files.readString(configDirectory().resolve(name))));
      }
    }
    for (String name : list(configDirectory())) {
      if (!needed.contains(name)) {
        Files.delete(configDirectory().resolve(name));
      }
    }
  }

  /** Deletes the run directory of a task whose container has exited. */
  void delete(Id task) throws IOException {
    AtomicFile.deleteTree(runDirectory(task));
  }

  /** Deletes all files. No container may be using them. */
  void deleteAll() throws IOException {
    AtomicFile.deleteTree(root);
  }

  private static List<String> references(String text) {
    return REFERENCE.matcher(text).results().map(match -> match.group(1)).toList();
  }

  private static List<String> list(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }
}
