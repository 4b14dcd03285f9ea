package dev.skep.cli.command.base;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** The version of the CLI, read from a resource that the build generates. */
public final class CliVersion {
  public static final String CURRENT = read();

  private CliVersion() {}

  private static String read() {
    try (InputStream in = CliVersion.class.getResourceAsStream("version")) {
      if (in == null) {
        throw new IllegalStateException(
            "missing resource 'version', which the build generates next to this class");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
