package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ProcessIdentity;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The directory that holds one host's files.
 *
 * @param path the absolute path, which is the same inside the host
 */
record HostDirectory(Path path) {
  /** Returns the file that identifies the host's init process. */
  Path process() {
    return path.resolve("host.process");
  }

  /**
   * Returns the file that identifies the launcher, the process that waits for the host's init
   * process from outside its namespaces.
   */
  Path launcher() {
    return path.resolve("host.launcher");
  }

  Path run() {
    return path.resolve("run");
  }

  /**
   * Returns the path at which the parent namespace's /proc is mounted inside the host. Processes
   * use it to find their PIDs in the parent namespace.
   */
  Path outerProc() {
    return path.resolve("outer-proc");
  }

  Path disk() {
    return path.resolve("disk");
  }

  /** Returns the file system image that each boot mounts on {@link #disk}, if the file exists. */
  Path diskImage() {
    return path.resolve("disk.img");
  }

  /**
   * Overlays a directory on the host's /usr, effective from the next boot. Files in the overlay
   * take precedence over local files with the same name.
   */
  void overlayUsr(Path directory) {
    try {
      Files.createDirectories(path);
      Files.createSymbolicLink(path.resolve("usr"), directory);
    } catch (IOException e) {
      throw new TestBedException("cannot link %s to %s: %s".formatted(path, directory, e), e);
    }
  }

  /** Creates the directories needed for a boot and clears /run. */
  void prepareBoot() {
    TestBedDirectory.deleteTree(run());
    try {
      for (String entry : List.of("run", "etc", "etc-docker", "outer-proc", "processes", "disk")) {
        Files.createDirectories(path.resolve(entry));
      }
    } catch (IOException e) {
      throw new TestBedException(
          "cannot create the host directories in %s: %s".formatted(path, e), e);
    }
  }

  /** Returns the host's init process if it is running. */
  Optional<ProcessIdentity> init() {
    return TestBedDirectory.readProcess(process()).filter(ProcessIdentity::isAlive);
  }

  /** Returns the file that stores the identity of the named process. */
  Path recordFile(String processName) {
    return path.resolve("processes").resolve(processName);
  }

  /** Returns the most recently started process for each name, sorted by name. */
  List<HostProcess> processes() {
    Path records = path.resolve("processes");
    if (!Files.isDirectory(records)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(records)) {
      return files
          .filter(file -> !file.toString().endsWith(".exit") && !file.toString().endsWith(".new"))
          .sorted()
          .flatMap(file -> HostProcess.load(file.getFileName().toString(), file).stream())
          .toList();
    } catch (IOException e) {
      throw new TestBedException("cannot list " + records + ": " + e, e);
    }
  }

  /**
   * Waits until all of the host's processes have exited, including their launchers outside the test
   * bed.
   */
  void awaitExit() {
    boolean exited =
        Wait.until(
            Command.DEFAULT_TIMEOUT,
            () ->
                Stream.of(process(), launcher())
                        .flatMap(file -> TestBedDirectory.readProcess(file).stream())
                        .noneMatch(ProcessIdentity::isAlive)
                    && processes().stream().allMatch(entry -> entry.exitCode().isPresent()));
    if (!exited) {
      throw new TestBedException(
          "the processes recorded in %s did not exit after being killed".formatted(path));
    }
  }
}
