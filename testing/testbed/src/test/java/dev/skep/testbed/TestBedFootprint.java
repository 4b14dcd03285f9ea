package dev.skep.testbed;

import dev.skep.testbed.process.ProcessIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The system resources of a running test bed, captured so that a test can look for leftovers after
 * it is closed. Other test beds may start and stop in the meantime.
 *
 * @param directory the test bed's directory
 * @param linkIndex the interface index of its link, which the kernel does not reuse
 * @param controlGroup the parent cgroup of its containers
 * @param processes all of its processes, identified by their PIDs on this machine. Namespace IDs
 *     are unsuitable because the kernel reuses them immediately.
 */
record TestBedFootprint(
    Path directory, String linkIndex, String controlGroup, List<ProcessIdentity> processes) {
  private static final Path LINKS = Path.of("/sys/class/net");

  static TestBedFootprint of(TestBed testBed) throws IOException {
    Set<String> namespaces =
        namespaces(Path.of("/proc", Long.toString(testBed.bridge().init().pid())));
    // A host's process list includes the processes of its containers.
    String all = "for p in /proc/[0-9]*; do readlink $p/ns/net $p/ns/mnt $p/ns/pid; done; true";
    testBed
        .allHosts()
        .map(host -> host.exec("sh", "-c", all))
        .forEach(result -> namespaces.addAll(result.orThrow().stdout().lines().toList()));
    namespaces.removeAll(namespaces(Path.of("/proc/self")));
    return new TestBedFootprint(
        testBed.directory(),
        Files.readString(LINKS.resolve(testBed.name()).resolve("ifindex")),
        testBed.controlGroup(),
        allProcesses().stream()
            .filter(process -> namespaces(process).stream().anyMatch(namespaces::contains))
            .flatMap(process -> identity(process).stream())
            .toList());
  }

  /** Returns a description of each resource that still exists. */
  List<String> remaining() {
    List<String> found = new ArrayList<>();
    for (String mount : mounts()) {
      if (mount.contains(directory.toString())) {
        found.add("mount " + mount);
      }
    }
    for (Path link : list(LINKS)) {
      if (readOrEmpty(link.resolve("ifindex")).equals(linkIndex)) {
        found.add("link " + link.getFileName());
      }
    }
    ControlGroups.existing(controlGroup).forEach(group -> found.add("cgroup " + group));
    for (Path process : allProcesses()) {
      String command = readOrEmpty(process.resolve("cmdline")).replace('\0', ' ');
      if (command.contains(directory.toString())
          || identity(process).filter(processes::contains).isPresent()) {
        found.add("process " + process.getFileName() + " " + command);
      }
    }
    if (Files.exists(directory)) {
      found.add("directory " + directory);
    }
    return found;
  }

  private static List<String> mounts() {
    try {
      return Files.readAllLines(Path.of("/proc/self/mounts"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Optional<ProcessIdentity> identity(Path process) {
    return ProcessIdentity.of(Long.parseLong(process.getFileName().toString()))
        .filter(ProcessIdentity::isAlive);
  }

  private static List<Path> allProcesses() {
    return list(Path.of("/proc")).stream()
        .filter(each -> each.getFileName().toString().matches("\\d+"))
        .toList();
  }

  private static Set<String> namespaces(Path process) {
    Set<String> names = new TreeSet<>();
    for (String kind : List.of("net", "mnt", "pid")) {
      try {
        names.add(Files.readSymbolicLink(process.resolve("ns").resolve(kind)).toString());
      } catch (IOException e) {
        // The process has exited or is a zombie, so it is not in any namespace.
      }
    }
    return names;
  }

  private static String readOrEmpty(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      return ""; // The file disappeared while it was being read.
    }
  }

  private static List<Path> list(Path directory) {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
