package dev.skep.manifests.docker;

import dev.skep.api.engine.SpellingSuggester;
import java.util.Collection;

/** Builds the error messages for references to resources that the file does not declare. */
final class UndeclaredNameErrors {
  private UndeclaredNameErrors() {}

  static String network(String name, Collection<String> known) {
    return "network '%s' is not declared; add it to the top-level 'networks' section%s"
        .formatted(name, SpellingSuggester.suggestion(name, known));
  }

  static String payload(String kind, String name, Collection<String> known) {
    return "%s '%s' is not declared; add it to the top-level '%ss' section%s"
        .formatted(kind, name, kind, SpellingSuggester.suggestion(name, known));
  }

  static String volume(String name, Collection<String> known) {
    return ("volume '%s' is not declared; add it to the top-level 'volumes' section, or use ./%s to"
            + " mount a directory%s")
        .formatted(name, name, SpellingSuggester.suggestion(name, known));
  }
}
