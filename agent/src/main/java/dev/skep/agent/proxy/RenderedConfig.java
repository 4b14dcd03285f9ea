package dev.skep.agent.proxy;

import dev.skep.api.Bytes;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The files of an HAProxy configuration. They contain keys, and must never be logged.
 *
 * @param text the main file, without servers
 * @param files the files that the main file refers to, by name. A name never changes its content.
 */
record RenderedConfig(String text, Map<String, Bytes> files) {
  private static final Pattern DESCRIPTION = Pattern.compile("(?m)^ *description:? (.*)$");

  RenderedConfig {
    files = Map.copyOf(files);
  }

  /** Returns the hash that identifies everything except the servers. */
  String version() {
    return versionIn(text);
  }

  /** Returns the version in a main file or in a response to {@code show info}, or empty. */
  static String versionIn(String text) {
    Matcher line = DESCRIPTION.matcher(text);
    return line.find() ? line.group(1) : "";
  }

  /** Returns the SHA-256 hash of a string, in hexadecimal. */
  static String hash(String content) {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-256")
                  .digest(content.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }

  @Override
  public String toString() {
    return "RenderedConfig[" + version() + "]";
  }
}
