package dev.skep.api.intent;

import dev.skep.api.Bytes;
import dev.skep.api.value.Kind;
import java.util.Map;

/**
 * A secret or config as declared in a manifest, either standalone or as part of a stack.
 *
 * @param name the full name, including any stack prefix
 * @param labels the object's labels
 * @param external whether the object must already exist instead of being created; its content is
 *     left unchanged
 * @param content the content, or empty for an external object
 */
public record DesiredPayload(
    String name, Map<String, String> labels, boolean external, Bytes content) {
  /** Exclusive upper limit on the size of a secret, in bytes, as in Swarm. */
  public static final int MAX_SECRET_BYTES = 512_000;

  /** Exclusive upper limit on the size of a config, in bytes, as in Swarm. */
  public static final int MAX_CONFIG_BYTES = 1_024_000;

  /** Returns the exclusive upper limit on the content size for the given kind, in bytes. */
  public static int sizeLimit(Kind kind) {
    return kind == Kind.SECRET ? MAX_SECRET_BYTES : MAX_CONFIG_BYTES;
  }

  public DesiredPayload {
    labels = Map.copyOf(labels);
  }
}
