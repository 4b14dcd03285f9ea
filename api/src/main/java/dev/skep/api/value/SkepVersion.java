package dev.skep.api.value;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** The version of this build, which Maven copies from the project version into a resource. */
public final class SkepVersion {
  private static final String CURRENT = read();

  private SkepVersion() {}

  /** Returns the version of the running program, such as {@code 1.2.3}. */
  public static String current() {
    return CURRENT;
  }

  private static String read() {
    try (InputStream in = SkepVersion.class.getResourceAsStream("version")) {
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
