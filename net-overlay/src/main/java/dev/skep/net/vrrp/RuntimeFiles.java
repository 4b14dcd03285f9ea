package dev.skep.net.vrrp;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.Objects;
import java.util.stream.Stream;

/** The files that skepd shares with keepalived and its script. */
record RuntimeFiles(Path directory) {
  Path config() {
    return directory.resolve("keepalived.conf");
  }

  /** A copy of the configuration that is written after the signal, so a crash loses no reload. */
  Path loadedConfig() {
    return directory.resolve("loaded.conf");
  }

  /** The script. It is passed to the shell, because the directory can be mounted with noexec. */
  Path script() {
    return directory.resolve("track.sh");
  }

  /** The script's input; see {@link KeepalivedConfig#scriptLine}. */
  Path instances() {
    return directory.resolve("instances");
  }

  /** The current priority of an instance, which keepalived watches. */
  Path priority(int routerId) {
    return directory.resolve("priority-" + routerId);
  }

  /** Exists after the script could not configure an address. It has the uptime and a message. */
  Path error(int routerId) {
    return directory.resolve("error-" + routerId);
  }

  /**
   * A flag that disables all instances until the script clears it, so that no address stays without
   * a lifetime. keepalived itself ignores a script that it cannot start; see
   * findings/keepalived-passes-a-check-that-never-ran.sh.
   */
  Path disabled() {
    return directory.resolve("disabled");
  }

  /** The host's uptime in seconds when keepalived last ran the script. */
  Path tick() {
    return directory.resolve("tick");
  }

  /** The directory in which the script creates a file for each notification. */
  Path events() {
    return directory.resolve("events");
  }

  Path log() {
    return directory.resolve("keepalived.log");
  }

  Path parentPid() {
    return directory.resolve("keepalived.pid");
  }

  Path childPid() {
    return directory.resolve("vrrp.pid");
  }

  /** Creates the directories, and installs this version's script. */
  void create() throws IOException {
    Files.createDirectories(events());
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    try (InputStream script =
        Objects.requireNonNull(RuntimeFiles.class.getResourceAsStream("track.sh"))) {
      replace(script(), new String(script.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  /** Records the host's uptime in seconds, which a clock step does not affect. */
  void writeHeartbeat() throws IOException {
    String uptime = Files.readString(Path.of("/proc/uptime"));
    writeNumber(
        directory.resolve("heartbeat"), Long.parseLong(uptime.substring(0, uptime.indexOf('.'))));
  }

  void delete() throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(path);
      }
    }
  }

  /** Returns the content of a file, or an empty string if it does not exist. */
  static String read(Path file) throws IOException {
    try {
      return Files.readString(file);
    } catch (NoSuchFileException e) {
      return "";
    }
  }

  /** Replaces a file atomically, unless it already has the content. */
  static void replace(Path file, String content) throws IOException {
    if (!read(file).equals(content)) {
      Path temporary = Files.writeString(Path.of(file + ".new"), content);
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }
  }

  /** Overwrites a number of fixed width, as the script does, so that the file is never empty. */
  static void writeNumber(Path file, long number) throws IOException {
    String content = "%-11s\n".formatted(number);
    if (!read(file).equals(content)) {
      Files.writeString(file, content, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }
  }
}
