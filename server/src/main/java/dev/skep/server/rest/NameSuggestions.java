package dev.skep.server.rest;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.function.Supplier;

/** Adds a similar name to the native API's errors about unknown objects. */
final class NameSuggestions {
  private NameSuggestions() {}

  /** Runs a lookup. If it finds nothing, the error suggests a similar object of the same kind. */
  static <T> T lookUp(ClusterState state, Kind kind, String ref, Supplier<T> lookup) {
    try {
      return lookup.get();
    } catch (RejectedException e) {
      List<String> names = state.resources(kind).map(found -> found.meta().name()).toList();
      String hint = SpellingSuggester.nameSuggestion(ref, names);
      throw e.rejection() instanceof Rejection.NotFound && !hint.isEmpty()
          ? ApiException.notFound(e.getMessage() + hint)
          : e;
    }
  }
}
