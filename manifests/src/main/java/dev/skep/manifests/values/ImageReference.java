package dev.skep.manifests.values;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Normalizes image references to the form that the Docker client sends and that a service stores.
 * The default registry is removed, and the tag {@code latest} is added if there is neither a tag
 * nor a digest.
 */
public final class ImageReference {
  private static final String DEFAULT_DOMAIN = "docker.io";
  private static final String LEGACY_DOMAIN = "index.docker.io";
  private static final String DEFAULT_NAMESPACE = "library/";
  private static final int MAX_LENGTH = 255;
  private static final Pattern PATH =
      Pattern.compile(
          "[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*(?:/[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*)*");
  private static final Pattern DOMAIN =
      Pattern.compile(
          "(?:[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?(?:\\.[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?)*"
              + "|\\[[a-fA-F0-9:]+\\])(?::[0-9]+)?");
  private static final Pattern SUFFIX =
      Pattern.compile("(?::(\\w[\\w.-]{0,127}))?(?:@([a-z0-9+._-]+:[a-fA-F0-9]{32,}))?");

  private ImageReference() {}

  /**
   * Returns the normalized form of an image reference.
   *
   * @throws InvalidValueException if the string is not a valid image reference
   */
  public static String normalize(String text) throws InvalidValueException {
    if (text.length() > 2 * MAX_LENGTH) {
      throw new InvalidValueException(
          "an image name can have at most " + MAX_LENGTH + " characters");
    }
    int suffixStart = startOfSuffix(text);
    String name = text.substring(0, suffixStart);
    String suffix = text.substring(suffixStart);
    int slash = name.indexOf('/');
    boolean hasDomain = slash > 0 && isDomain(name.substring(0, slash));
    String domain = hasDomain ? name.substring(0, slash) : DEFAULT_DOMAIN;
    String path = hasDomain ? name.substring(slash + 1) : name;
    Matcher parts = SUFFIX.matcher(suffix);
    if (!PATH.matcher(path).matches()
        || !DOMAIN.matcher(domain).matches()
        || !parts.matches()
        || name.length() > MAX_LENGTH) {
      throw invalid(text, path);
    }
    return familiar(domain, path) + (suffix.isEmpty() ? ":latest" : suffix);
  }

  /**
   * Returns the index at which the tag or digest starts. A tag follows a colon after the last
   * slash, and a digest follows '@'.
   */
  private static int startOfSuffix(String text) {
    int digest = text.indexOf('@');
    String untilDigest = digest < 0 ? text : text.substring(0, digest);
    int colon = untilDigest.indexOf(':', untilDigest.lastIndexOf('/') + 1);
    return colon >= 0 ? colon : untilDigest.length();
  }

  /**
   * Returns whether the first component of an image name is a registry host. Any component that is
   * not a valid namespace is treated as a host.
   */
  private static boolean isDomain(String text) {
    return text.contains(".")
        || text.contains(":")
        || text.equals("localhost")
        || !text.equals(text.toLowerCase(java.util.Locale.ROOT));
  }

  private static String familiar(String domain, String path) {
    if (!domain.equals(DEFAULT_DOMAIN) && !domain.equals(LEGACY_DOMAIN)) {
      return domain + "/" + path;
    }
    boolean official =
        path.startsWith(DEFAULT_NAMESPACE) && path.indexOf('/', DEFAULT_NAMESPACE.length()) < 0;
    return official ? path.substring(DEFAULT_NAMESPACE.length()) : path;
  }

  private static InvalidValueException invalid(String text, String path) {
    boolean hasUpperCase = !path.equals(path.toLowerCase(java.util.Locale.ROOT));
    return new InvalidValueException(
        "invalid image reference '"
            + text
            + "': "
            + (hasUpperCase
                ? "the repository name must be lowercase"
                : "use a value such as nginx, nginx:1.27 or registry.example/team/app:1.0"));
  }
}
