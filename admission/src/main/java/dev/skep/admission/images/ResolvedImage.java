package dev.skep.admission.images;

import dev.skep.api.Withers;
import java.util.List;

/**
 * The result of looking up an image.
 *
 * @param digest the digest that the registry returned, as {@code sha256:…}; empty if none was
 *     returned
 * @param platforms the supported platforms, as {@code os/architecture}; empty if unknown
 * @param problem a short description of why the lookup failed; empty if it succeeded
 * @param localId the ID of the image with this name on the queried host, or empty if there is none;
 *     without a digest, it is set only if the image may have been built there
 * @param exclusive whether the local image is known to be unrelated to Docker Hub's image
 */
@Withers
public record ResolvedImage(
    String digest, List<String> platforms, String problem, String localId, boolean exclusive)
    implements ResolvedImageBuilder.With {
  public ResolvedImage {
    platforms = List.copyOf(platforms);
  }

  /** Returns the result for an image that was found in a registry. */
  public static ResolvedImage inRegistry(String digest, List<String> platforms) {
    return new ResolvedImage(digest, platforms, "", "", false);
  }

  /**
   * Returns the result for an image that was built on the queried host and is not in any registry.
   */
  public static ResolvedImage builtLocally(String id, String platform) {
    return new ResolvedImage("", List.of(platform), "", id, true);
  }

  /** Returns the result for a failed lookup. */
  public static ResolvedImage unknown(String problem) {
    return new ResolvedImage("", List.of(), problem, "", false);
  }
}
