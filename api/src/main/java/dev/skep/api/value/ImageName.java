package dev.skep.api.value;

import java.util.Locale;
import java.util.regex.Pattern;

/**
 * An image reference, such as {@code app:1}, {@code app@sha256:…}, or {@code app:1@sha256:…}. A
 * digest always identifies the same image, whereas a tag can move. If both are present, the digest
 * takes precedence and the tag records what the user specified.
 *
 * <p>This is the only parser of image references. It follows the grammar of Docker's {@code
 * distribution/reference} library, because skep selects the credentials for a pull while the Docker
 * Engine selects the registry that receives them.
 *
 * @param tagged the part before the digest: registry, repository, and tag
 * @param digest the digest, for example {@code sha256:…}, or empty if there is none
 */
public record ImageName(String tagged, String digest) {
  /** The Docker Hub namespace of images whose name has only one component. */
  private static final String OFFICIAL_NAMESPACE = "library/";

  /** Maximum length of the registry and repository together. */
  private static final int MAX_LENGTH = 255;

  /** The number of hexadecimal digits with which messages show a digest. */
  private static final int SHORT_DIGEST_LENGTH = 12;

  private static final String LABEL = "[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?";
  private static final String COMPONENT = "[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*";
  private static final Pattern HOST =
      Pattern.compile("(?:" + LABEL + "(?:\\." + LABEL + ")*|\\[[a-fA-F0-9:]+\\])(?::[0-9]+)?");
  private static final Pattern PATH = Pattern.compile(COMPONENT + "(?:/" + COMPONENT + ")*");
  private static final Pattern TAG_AND_DIGEST =
      Pattern.compile(
          "(?::\\w[\\w.-]{0,127})?"
              + "(?:@(?:sha256:[a-f0-9]{64}|sha384:[a-f0-9]{96}|sha512:[a-f0-9]{128}))?");
  private static final Pattern IMAGE_ID = Pattern.compile("[a-f0-9]{64}");

  /** Splits an image reference into its parts without validating it. */
  public static ImageName of(String text) {
    int at = text.indexOf('@');
    return at < 0
        ? new ImageName(text, "")
        : new ImageName(text.substring(0, at), text.substring(at + 1));
  }

  /**
   * Validates a reference from a user and returns it in the form that the Docker CLI sends and a
   * service stores: {@linkplain #familiar familiar} and {@linkplain #withDefaultTag with a tag}.
   *
   * @throws IllegalArgumentException if the reference is invalid; the message is suitable for users
   */
  public static String parse(String text) {
    ImageName name = of(text);
    if (name.repository().length() > MAX_LENGTH) {
      throw new IllegalArgumentException(
          "an image name can have at most " + MAX_LENGTH + " characters");
    }
    if (!PATH.matcher(name.path()).matches()
        || !(name.host().isEmpty() || HOST.matcher(name.host()).matches())
        || !TAG_AND_DIGEST.matcher(text.substring(name.repository().length())).matches()) {
      throw new IllegalArgumentException(
          "invalid image reference '"
              + text
              + "': "
              + (hasUppercase(name.path())
                  ? "the repository name must be lowercase"
                  : "use a value such as nginx, nginx:1.27 or registry.example/team/app:1.0"));
    }
    return name.familiar().withDefaultTag();
  }

  /** Abbreviates a digest as Docker does. */
  public static String abbreviate(String digest) {
    String hex = digest.substring(digest.indexOf(':') + 1);
    return hex.substring(0, Math.min(SHORT_DIGEST_LENGTH, hex.length()));
  }

  /** Returns whether the reference is pinned to a digest. */
  public boolean isPinned() {
    return !digest.isEmpty();
  }

  /** Returns whether the reference has a tag. */
  public boolean hasTag() {
    return tagSeparatorIndex() >= 0;
  }

  private int tagSeparatorIndex() {
    return tagged.indexOf(':', tagged.lastIndexOf('/') + 1);
  }

  /** Returns the reference without its tag and digest. */
  public String repository() {
    return hasTag() ? tagged.substring(0, tagSeparatorIndex()) : tagged;
  }

  /** Returns a copy that is pinned to the given digest. */
  public ImageName withDigest(String newDigest) {
    return new ImageName(tagged, newDigest);
  }

  /** Returns the registry from which the Docker Engine pulls the image. */
  public RegistryName registry() {
    return RegistryName.of(host());
  }

  /** Returns the repository without the registry host, for example {@code team/app}. */
  public String path() {
    return host().isEmpty() ? repository() : repository().substring(host().length() + 1);
  }

  /**
   * Returns the registry host as written, or an empty string if there is none. The first of several
   * components is a host if it cannot be a Docker Hub namespace.
   */
  private String host() {
    String first = tagged.substring(0, Math.max(0, tagged.indexOf('/')));
    boolean isHost =
        first.contains(".")
            || first.contains(":")
            || first.equals("localhost")
            || hasUppercase(first);
    return isHost ? first : "";
  }

  private static boolean hasUppercase(String text) {
    return !text.equals(text.toLowerCase(Locale.ROOT));
  }

  /**
   * Returns the short form that Docker displays, without {@code docker.io/} and {@code library/}.
   * The registry never changes, so {@code docker.io/example.com/app} is not shortened.
   */
  public ImageName familiar() {
    String host = host();
    boolean namesHub = host.equals("docker.io") || host.equals("index.docker.io");
    ImageName name = namesHub ? new ImageName(tagged.substring(host.length() + 1), digest) : this;
    if (!name.host().isEmpty()) {
      return this;
    }
    int end = OFFICIAL_NAMESPACE.length();
    return name.tagged.startsWith(OFFICIAL_NAMESPACE) && name.tagged.indexOf('/', end) < 0
        ? new ImageName(name.tagged.substring(end), digest)
        : name;
  }

  /**
   * Returns the reference with the tag {@code latest} added, unless it has a tag or a digest or is
   * an image ID.
   */
  public String withDefaultTag() {
    return hasTag() || isPinned() || IMAGE_ID.matcher(tagged).matches()
        ? toString()
        : tagged + ":latest";
  }

  /**
   * Returns the reference as it appears in the Docker Engine's image list. This is the familiar
   * form, without the tag if there is a digest, because one digest can have several tags.
   */
  public String normalized() {
    return isPinned() ? familiar().repository() + "@" + digest : familiar().withDefaultTag();
  }

  /**
   * Returns the reference as Docker shows it in lists. The digest is omitted unless there is no
   * tag.
   */
  public String displayName() {
    return PushedImage.parse(tagged).map(PushedImage::displayName).orElseGet(this::tagOrDigest);
  }

  /** Returns the reference without its digest, unless it has no tag. */
  public String tagOrDigest() {
    return hasTag() ? tagged : toString();
  }

  /** Returns the full reference as it appears in a service spec. */
  @Override
  public String toString() {
    return isPinned() ? tagged + "@" + digest : tagged;
  }
}
