package dev.skep.api.model;

import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.util.List;
import java.util.Optional;

/**
 * A secret or config: a stable name with content-addressed versions. Each service revision refers
 * to a specific version.
 */
public sealed interface Payload extends Resource permits Secret, Config {
  /** Returns the versions, oldest first. The last one is current. */
  List<PayloadVersion> versions();

  /**
   * Returns the template language of the content, or an empty string if each file reference
   * specifies its own.
   */
  String templateDriver();

  /** Creates a secret or config with a single version. */
  static Payload of(Kind kind, Metadata meta, PayloadVersion version, String templateDriver) {
    return kind == Kind.SECRET
        ? new Secret(meta, List.of(version), templateDriver)
        : new Config(meta, List.of(version), templateDriver);
  }

  /** Returns the version with the given digest, or empty if there is none. */
  default Optional<PayloadVersion> version(String digest) {
    return versions().stream().filter(version -> version.digest().equals(digest)).findFirst();
  }

  /** Returns a copy with the given versions. */
  default Payload replaceVersions(List<PayloadVersion> newVersions) {
    return switch (this) {
      case Secret secret -> secret.withVersions(newVersions);
      case Config config -> config.withVersions(newVersions);
    };
  }
}
