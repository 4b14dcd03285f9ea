package dev.skep.admission.applyset;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredGitSource;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.GitSource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rules for creating and deleting Git sources, each of which controls one apply set. */
public final class SourceRules {
  private SourceRules() {}

  /** Adds the creation of a source to a transaction. Call {@link #check} afterward. */
  public static GitSource create(TransactionBuilder tx, DesiredGitSource desired) {
    GitSource source =
        GitSource.of(
            tx.newMetadata(Kind.GITSOURCE, desired.name(), desired.labels()), desired.spec());
    tx.create(source, FieldDiff.created(source));
    tx.event(source, EventReason.SOURCE_CREATED, "follows " + desired.spec().url());
    return source;
  }

  /**
   * Adds the deletion of a source to a transaction. The objects that it applied are not changed.
   *
   * @param releasesSet whether to delete its apply set, so that another source can adopt them
   */
  public static void delete(
      ClusterState state, TransactionBuilder tx, GitSource source, boolean releasesSet) {
    tx.event(source, EventReason.SOURCE_REMOVED, "removed; its stacks keep running").delete(source);
    ObjectLookup.findByName(state, Kind.SET, source.spec().set())
        .filter(_ -> releasesSet)
        .ifPresent(set -> tx.mutate(new Mutation.Delete(Kind.SET, set.id())));
  }

  /** Rejects a transaction after which there are too many sources, or two share an apply set. */
  public static void check(ClusterState state, TransactionBuilder tx) {
    if (tx.written(GitSource.class).findAny().isEmpty()) {
      return;
    }
    Map<Id, GitSource> after = new TreeMap<>();
    Stream.concat(state.gitSources(), tx.written(GitSource.class))
        .forEach(source -> after.put(source.id(), source));
    for (Mutation mutation : tx.mutations()) {
      if (mutation instanceof Mutation.Delete(Kind kind, Id id) && kind == Kind.GITSOURCE) {
        after.remove(id);
      }
    }
    if (after.size() > GitSource.MAX_SOURCES) {
      throw Rejection.failedPrecondition(
          "a cluster can have at most "
              + GitSource.MAX_SOURCES
              + " Git sources; combine or remove some");
    }
    Map<String, String> bySet = new HashMap<>();
    for (GitSource source : after.values()) {
      @Nullable String other = bySet.put(source.spec().set(), source.meta().name());
      if (other != null) {
        throw Rejection.alreadyExists(
            "Git sources %s and %s both use the apply set %s; choose another set for one of them"
                .formatted(other, source.meta().name(), source.spec().set()));
      }
    }
  }
}
