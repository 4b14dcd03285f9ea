package dev.skep.admission.gitsync;

import dev.skep.admission.applyset.SourceRules;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Consent;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.payload.StackPayloads;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredGitSource;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.ResourceReferences;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Admission rules for the commands that manage Git sources. */
public final class GitSourceAdmission {
  /** The label of the secrets that were created together with a source. Its value is the name. */
  private static final String SOURCE_LABEL = "skep.dev/gitsource";

  private GitSourceAdmission() {}

  /**
   * Creates a source and its secrets.
   *
   * @param secrets the staged content of the secrets to create, by name
   */
  public static AdmittedRequest create(
      ClusterState state,
      Request request,
      DesiredGitSource desired,
      Map<String, PayloadVersion> secrets) {
    if (state.idByName(Kind.GITSOURCE, desired.name()).isPresent()) {
      throw Rejection.alreadyExists(
          "Git source %1$s already exists; to change it, edit the output of 'skep get gitsource %1$s -o yaml' and apply it"
              .formatted(desired.name()));
    }
    TransactionBuilder tx = new TransactionBuilder(request, "git add");
    // An earlier source with this name may have been pruned, or deleted with its manifest.
    List<Resource> leftovers =
        unusedSecrets(state, desired.name(), secret -> secrets.containsKey(secret.meta().name()));
    leftovers.forEach(tx::delete);
    new TreeMap<>(secrets)
        .forEach((name, version) -> {
          StackPayloads.checkName(Kind.SECRET, name);
          if (state.idByName(Kind.SECRET, name).isPresent()
              && leftovers.stream().noneMatch(secret -> secret.meta().name().equals(name))) {
            throw Rejection.alreadyExists(
                "secret "
                    + name
                    + " already exists; remove it, or choose another name for the source");
          }
          StackPayloads.create(
              tx, Kind.SECRET, name, Map.of(SOURCE_LABEL, desired.name()), version, "");
        });
    SourceRules.create(tx, desired);
    SourceRules.check(state, tx);
    return tx.build();
  }

  /**
   * Deletes a source, and its secrets that were created with any source unless something else uses
   * them.
   */
  public static AdmittedRequest remove(ClusterState state, Request request, String ref) {
    GitSource source = find(state, ref);
    TransactionBuilder tx = new TransactionBuilder(request, "git rm");
    SourceRules.delete(state, tx, source, true);
    unusedSecrets(
            state,
            source.meta().name(),
            secret ->
                source.meta().name().equals(secret.meta().labels().get(SOURCE_LABEL))
                    || source.spec().secrets().contains(secret.meta().name()))
        .forEach(tx::delete);
    return tx.build();
  }

  /** Returns the selected secrets that were created with a source, and that only one may use. */
  private static List<Resource> unusedSecrets(
      ClusterState state, String source, Predicate<Resource> selected) {
    Set<String> shared =
        state
            .gitSources()
            .filter(other -> !other.meta().name().equals(source))
            .flatMap(other -> other.spec().secrets().stream())
            .collect(Collectors.toSet());
    return ResourceReferences.in(state)
        .unreferenced(
            state
                .resources(Kind.SECRET)
                .filter(secret -> secret.meta().labels().containsKey(SOURCE_LABEL))
                .filter(secret -> selected.test(secret) && !shared.contains(secret.meta().name()))
                .toList());
  }

  /** Suspends or resumes a source. */
  public static AdmittedRequest suspend(
      ClusterState state, Request request, String ref, boolean suspend) {
    GitSource source = find(state, ref);
    TransactionBuilder tx = new TransactionBuilder(request, suspend ? "git suspend" : "git resume");
    if (source.spec().suspend() != suspend) {
      tx.update(source, source.reconfigure(source.spec().withSuspend(suspend)));
      tx.event(source, EventReason.SOURCE_UPDATED, suspend ? "suspended" : "resumed");
    }
    return tx.build();
  }

  /**
   * Requests that the current commit is applied, even if it has been attempted before.
   *
   * @param consent the harmful consequences that this one sync may have
   */
  public static AdmittedRequest sync(
      ClusterState state, Request request, String ref, Consent consent) {
    GitSource source = find(state, ref);
    if (source.spec().suspend()) {
      throw Rejection.failedPrecondition(
          "Git source %1$s is suspended; run 'skep git resume %1$s'"
              .formatted(source.meta().name()));
    }
    if (!consent.volumes().isEmpty() && state.featureLevel() < FeatureLevel.SYNC_ABANDONS_VOLUMES) {
      throw Rejection.failedPrecondition(
          "a sync can abandon a volume only from feature level %d"
              .formatted(FeatureLevel.SYNC_ABANDONS_VOLUMES),
          "Upgrade all nodes and run 'skep cluster finalize', or apply a checkout of the commit with 'skep apply -R -f DIR --set %s %s'."
              .formatted(source.spec().set(), consent.flags()));
    }
    boolean force = consent.force();
    long generation = source.generation() + 1;
    TransactionBuilder tx = new TransactionBuilder(request, "git sync");
    tx.update(
        source,
        source
            .withGeneration(generation)
            .withForcedGeneration(force ? generation : 0)
            .withAbandonedVolumes(consent.volumes().stream().sorted().toList()));
    return tx.event(
            source,
            EventReason.SYNC_REQUESTED,
            force ? "requested a forced sync" : "requested a sync")
        .build();
  }

  /** Requests an immediate poll, which applies only a new commit. */
  public static AdmittedRequest poll(ClusterState state, Request request, Id id) {
    TransactionBuilder tx = new TransactionBuilder(request, "webhook");
    state
        .gitSource(id)
        .filter(source -> !source.spec().suspend())
        .ifPresent(source -> tx.update(source, source.withPollRequests(source.pollRequests() + 1)));
    return tx.build();
  }

  /** Finds a source by name, ID or ID prefix, or rejects the request. */
  public static GitSource find(ClusterState state, String ref) {
    return ObjectLookup.named(state, Kind.GITSOURCE, GitSource.class, ref);
  }
}
