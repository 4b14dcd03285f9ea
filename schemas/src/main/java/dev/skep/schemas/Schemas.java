package dev.skep.schemas;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** Provides the bundled JSON Schemas as strings. */
public final class Schemas {
  /** The {@code apiVersion} of all skep documents. */
  public static final String API_VERSION = "skep.dev/v1";

  private Schemas() {}

  /** Returns the name of the schema file for a kind such as {@code Node}. */
  public static String fileNameOf(String kind) {
    return kind.toLowerCase(Locale.ROOT) + ".schema.json";
  }

  /**
   * Returns the schema for interpolated Compose files of one 3.x version.
   *
   * @param minorVersion the minor version, from 0 to 13
   */
  public static String compose(int minorVersion) {
    return read("compose-3." + minorVersion + ".schema.json");
  }

  /**
   * Returns the content of a schema file.
   *
   * @throws IllegalStateException if there is no such file
   */
  public static String read(String name) {
    try (InputStream in = Schemas.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new IllegalStateException("schema " + name + " is missing from the jar");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read schema " + name, e);
    }
  }
}
