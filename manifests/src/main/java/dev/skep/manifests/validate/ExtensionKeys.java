package dev.skep.manifests.validate;

import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Detects extension fields that resemble {@code x-skep} or are in a place where skep does not read
 * them.
 */
final class ExtensionKeys {
  private static final String KEY = "x-skep";
  private static final String NAME = "skep";

  private static final String PLACEMENT =
      "put 'x-skep' directly under the service, next to 'image' ('pin' belongs to a top-level"
          + " volume, and 'preserve_client_ip' to a port)";

  private ExtensionKeys() {}

  /**
   * Returns the warning for an extension field that is ignored, or empty if it is not for skep.
   *
   * @param parent the schema of the mapping that contains the field
   * @param subject the description of that mapping
   */
  static Optional<String> warning(
      String key, Tree value, ValueSchema.ObjectSchema parent, String subject) {
    boolean topLevel = parent.equals(ComposeSchema.FILE);
    if (key.equals(KEY)) {
      // SupportCheck rejects the key at the top level and on networks.
      return topLevel || parent.equals(ComposeSchema.NETWORK)
          ? Optional.empty()
          : Optional.of("'x-skep' in %s is ignored; %s".formatted(subject, PLACEMENT));
    }
    // Top-level fields hold YAML anchors, and can have unrelated names such as x-step.
    if (!isMisspelled(key) || (topLevel && !hasServiceSetting(value))) {
      return Optional.empty();
    }
    return Optional.of(
        "key '%s' in %s is ignored; %s"
            .formatted(
                Validator.abbreviate(key),
                subject,
                parent.keys().containsKey(KEY)
                    ? "did you mean 'x-skep'?"
                    : "if it has settings for skep, " + PLACEMENT));
  }

  /** Returns whether a key is at most one edit from x-skep, ignoring case and separators. */
  private static boolean isMisspelled(String key) {
    String name = key.substring("x-".length()).toLowerCase(Locale.ROOT).replaceAll("[-_. ]", "");
    // For longer words, the suggester permits more than one edit.
    return name.length() <= NAME.length() + 1
        && SpellingSuggester.findClosest(name, List.of(NAME)).isPresent();
  }

  private static boolean hasServiceSetting(Tree value) {
    return value instanceof Mapping settings
        && settings.entries().keySet().stream().anyMatch(ServiceSchema.SKEP.keys()::containsKey);
  }
}
