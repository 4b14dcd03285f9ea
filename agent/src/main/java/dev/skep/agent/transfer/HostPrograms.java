package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The host's programs that a transfer runs, and the shared libraries that they need. */
final class HostPrograms {
  /** The directories in which distributions and administrators install programs. */
  static final List<Path> SEARCH_PATH =
      Arrays.stream("/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin".split(":"))
          .map(Path::of)
          .toList();

  private static final List<String> CONFINED =
      List.of("rsync", "find", "xargs", "rm", "sh", "cat", "cksum");
  private static final List<String> UNCONFINED =
      List.of("sort", "chroot", "setpriv", "nice", "ionice");
  private static final Map<String, String> PACKAGES =
      Map.of(
          "rsync", "rsync",
          "find", "findutils",
          "xargs", "findutils",
          "setpriv", "util-linux",
          "ionice", "util-linux");

  /** Version 3.1.3 does not always set the nanoseconds of a symbolic link's time. */
  private static final int[] MIN_VERSION = {3, 2, 3};

  private static final Pattern VERSION =
      Pattern.compile("version v?(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4})");
  private static final Pattern LIBRARY = Pattern.compile("(/\\S+) \\(0x");

  private final Map<String, Path> paths = new HashMap<>();
  private final Set<Path> files = new TreeSet<>();
  private final List<FileTime> changeTimes;

  /**
   * Finds the programs.
   *
   * @throws IOException if one is missing or too old; the message has the remedy
   */
  HostPrograms(List<Path> searchPath) throws IOException {
    for (String name : CONFINED) {
      paths.put(name, find(searchPath, name));
    }
    for (String name : UNCONFINED) {
      paths.put(name, find(searchPath, name));
    }
    checkRsync(output(new ProcessBuilder(path("rsync"), "--version")));
    for (String name : CONFINED) {
      files.add(Path.of(path(name)));
      // The dynamic loader then lists the libraries instead of running the program (ld.so(8)).
      ProcessBuilder loader = new ProcessBuilder(path(name), "--version");
      loader.environment().clear();
      loader.environment().put("LD_TRACE_LOADED_OBJECTS", "1");
      LIBRARY
          .matcher(output(loader))
          .results()
          .forEach(library -> files.add(Path.of(library.group(1)).normalize()));
    }
    // In some distributions, cat and rm are scripts with this interpreter.
    searchPath.stream()
        .map(it -> it.resolve("coreutils"))
        .filter(Files::exists)
        .forEach(files::add);
    this.changeTimes = changeTimes();
  }

  private static Path find(List<Path> searchPath, String name) throws IOException {
    return searchPath.stream()
        .map(directory -> directory.resolve(name))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(() ->
            new IOException(
                "%1$s is not installed; run 'apt-get install %2$s' or 'dnf install %2$s' on that node"
                    .formatted(name, PACKAGES.getOrDefault(name, "coreutils"))));
  }

  private static String output(ProcessBuilder builder) throws IOException {
    Process process = builder.redirectErrorStream(true).start();
    process.getOutputStream().close();
    try (var output = process.getInputStream()) {
      return new String(output.readAllBytes(), UTF_8);
    }
  }

  /** Checks the output of {@code rsync --version}. */
  static void checkRsync(String output) throws IOException {
    Matcher matcher = VERSION.matcher(output);
    int[] version = new int[MIN_VERSION.length];
    if (matcher.find()) {
      Arrays.setAll(version, index -> Integer.parseInt(matcher.group(index + 1)));
    }
    if (Arrays.compare(version, MIN_VERSION) < 0
        || output.contains("no ACLs")
        || output.contains("no xattrs")) {
      throw new IOException(
          "its rsync is not usable (%s); install rsync 3.2.3 or later, with support for ACLs and extended attributes"
              .formatted(ListedFile.printable(output.lines().findFirst().orElse("no output"))));
    }
  }

  private List<FileTime> changeTimes() throws IOException {
    List<FileTime> times = new ArrayList<>();
    for (Path file : files) {
      times.add((FileTime) Files.getAttribute(file, "unix:ctime"));
    }
    return times;
  }

  /** Returns whether no program or library has been replaced since it was found. */
  boolean isCurrent() {
    try {
      return changeTimes().equals(changeTimes);
    } catch (IOException _) {
      return false;
    }
  }

  /** Returns the absolute path of a program, which is the same inside the sandbox. */
  String path(String name) {
    return String.valueOf(paths.get(name));
  }

  /** Returns the files that the sandbox needs. */
  Set<Path> files() {
    return files;
  }

  /** Returns the value of LD_LIBRARY_PATH for the sandbox, which lacks the loader's cache. */
  String libraryPath() {
    return files.stream()
        .map(file -> String.valueOf(file.getParent()))
        .distinct()
        .collect(Collectors.joining(":"));
  }
}
