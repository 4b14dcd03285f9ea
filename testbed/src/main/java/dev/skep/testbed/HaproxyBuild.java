package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** The versions of HAProxy that tests can run directly on this machine. */
public enum HaproxyBuild {
  /** The version of this machine's Debian release. */
  INSTALLED,
  /** The latest version from Debian sid, which runs with its own libraries. */
  NEWEST;

  /** Libraries that are not listed come with the installed package. */
  private static final SidPackages PACKAGES =
      new SidPackages(
          "haproxy",
          List.of(
              "haproxy",
              "libc6",
              "libssl3t64",
              "libcrypt1",
              "liblua5.4-0",
              "libpcre2-8-0",
              "libjemalloc2"));

  /** The master process executes its first argument again on a reload, so that is this script. */
  private static final String LAUNCHER =
      """
      #!/bin/sh
      for loader in '%1$s'/lib/*/ld-linux*; do
        exec "$loader" --library-path "${loader%%/*}" --argv0 "$0" '%1$s/sbin/haproxy' "$@"
      done
      """;

  /** Returns all versions, or only the installed one if {@link Engines#PROPERTY} selects that. */
  public static List<HaproxyBuild> configured() {
    return Engines.configuredOr(Engines.MIXED) == Engines.INSTALLED
        ? List.of(INSTALLED)
        : List.of(values());
  }

  /**
   * Returns the executable, downloading it if necessary.
   *
   * @param directory a temporary directory for scripts
   */
  public Path executable(Path directory) throws IOException {
    Prerequisites.ensureForProxy();
    if (this == INSTALLED) {
      return Command.find("haproxy").orElseThrow();
    }
    Path script =
        Files.write(directory.resolve("sid.sh"), TestBedDirectory.scriptOnClassPath("sid.sh"));
    Path launcher = directory.resolve("haproxy");
    Files.writeString(launcher, LAUNCHER.formatted(PACKAGES.get(script)));
    return Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
  }
}
