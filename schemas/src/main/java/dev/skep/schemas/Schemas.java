package dev.skep.schemas;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** Provides the bundled JSON Schemas as strings. */
public final class Schemas {
  private static final String STACK_FILE = "stack-file.schema.json";

  private Schemas() {}

  /**
   * Returns the stack file schema for editors. It covers everything that skep accepts, including
   * variables.
   */
  public static String stackFile() {
    return resource(STACK_FILE);
  }

  /**
   * Returns the schema for one of skep's own kinds.
   *
   * @param kind the kind as written in a manifest, for example {@code Node}
   */
  public static String ofKind(String kind) {
    return resource(fileNameOf(kind));
  }

  /** Returns the schema that accepts any document in a manifest directory. */
  public static String manifest() {
    return resource("manifest.schema.json");
  }

  /** Returns the file name of the schema that {@link #ofKind} returns. */
  public static String fileNameOf(String kind) {
    return kind.toLowerCase(Locale.ROOT) + ".schema.json";
  }

  /**
   * Returns the schema for interpolated Compose files of one 3.x version.
   *
   * @param minorVersion the minor version, from 0 to 13
   */
  public static String compose(int minorVersion) {
    return resource("compose-3." + minorVersion + ".schema.json");
  }

  private static String resource(String name) {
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
