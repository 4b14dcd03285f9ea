package dev.skep.server;

import dev.skep.cli.Skep;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/** Creates a {@code skep} executable for tests that run the CLI from a shell. */
public final class SkepLauncher {
  private SkepLauncher() {}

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
            %sexec '%s' -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED -XX:+UseSerialGC -cp '%s' %s "$@"
            """
                .formatted(
                    environment,
                    Path.of(System.getProperty("java.home"), "bin", "java"),
                    System.getProperty("java.class.path"),
                    Skep.class.getName()));
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
    return bin;
  }
}
