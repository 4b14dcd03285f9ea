package dev.skep.server;

import dev.skep.cli.Skep;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;

/** Creates a {@code skep} executable for tests that run the CLI from a shell. */
public final class SkepLauncher {
  /** The options of the release's launcher that shorten the start of a command. */
  private static final String JVM_OPTIONS =
      "-XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=10 -XX:+UseSerialGC -XX:-UsePerfData"
          + " --enable-native-access=ALL-UNNAMED -Dpicocli.disable.closures=true";

  /** The test class path without the directories of this module and the runner. */
  private static final List<String> CLASS_PATH =
      Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
          .filter(entry -> !Path.of(entry).startsWith(Path.of("target").toAbsolutePath()))
          .filter(entry -> !entry.endsWith("/testing/runner/target/classes"))
          .toList();

  private SkepLauncher() {}

  /** The first command writes a class cache. The JVM supports that only for JAR files. */
  private static String cacheOptions(Path directory) {
    return CLASS_PATH.stream().anyMatch(entry -> Files.isDirectory(Path.of(entry)))
        ? ""
        : " -Xlog:disable -XX:+AutoCreateSharedArchive '-XX:SharedArchiveFile=%s'"
            .formatted(directory.resolve("skep.jsa"));
  }

  /**
   * Writes a script that runs the CLI from the test class path.
   *
   * @param directory the parent of the {@code bin} directory to create
   * @param socket the daemon socket that the CLI connects to
   * @return the {@code bin} directory, to be added to {@code PATH}
   */
  public static Path install(Path directory, Path socket) throws IOException {
    return install(directory, "SKEP_SOCKET='" + socket + "' ");
  }

  /** Writes a script that runs the CLI against the socket that the caller's environment selects. */
  public static Path install(Path directory) throws IOException {
    return install(directory, "");
  }

  private static Path install(Path directory, String environment) throws IOException {
    Path bin = Files.createDirectories(directory.resolve("bin"));
    Path script =
        Files.writeString(
            bin.resolve("skep"),
            """
            #!/bin/sh
            %sexec '%s' %s -cp '%s' %s "$@"
            """
                .formatted(
                    environment,
                    Path.of(System.getProperty("java.home"), "bin", "java"),
                    JVM_OPTIONS + cacheOptions(directory),
                    String.join(File.pathSeparator, CLASS_PATH),
                    Skep.class.getName()));
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
    return bin;
  }
}
