package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.service.PayloadRollout;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.PreviousSpec;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Rolls a stack back by applying an earlier revision as the desired state. The services of that
 * revision reference secrets and configs by version, so they get their original content.
 */
record StackRollback(
    ClusterState state, TransactionBuilder tx, Stack stack, Stack.Revision target) {
  /**
   * Adds the changes of the rollback to the transaction. The request is rejected if part of the
   * revision no longer exists.
   */
  void apply() {
    List<ServiceSpec> services = new ArrayList<>();
    target
        .services()
        .forEach((name, revision) ->
            services.add(
                state
                    .serviceRevision(revision)
                    .map(ServiceRevision::spec)
                    .orElseThrow(() -> missingPart("service " + name))));
    if (services.stream()
        .anyMatch(spec ->
            current(spec)
                .filter(it -> !it.hasSameTaskConfig(spec.withForceUpdateOf(it)))
                .isPresent())) {
      services.replaceAll(spec -> PreviousSpec.keepBudget(current(spec).orElse(spec), spec));
    }
    StagedPayloads contents =
        new StagedPayloads(
            versions(Kind.SECRET, target.secrets()), versions(Kind.CONFIG, target.configs()));
    DesiredStack desired =
        new DesiredStack(
            stack.meta().name(),
            stack.manifestOf(target),
            services,
            target.networks().stream()
                .map(part -> new DesiredNetwork(part.name(), part.labels(), false, part.spec()))
                .toList(),
            payloads(target.secrets()),
            payloads(target.configs()));
    new StackTransition(state, tx, desired, true, true, target.files())
        .rollBackTo(target, contents);
    warnAboutJobs();
    PayloadRollout.warnAboutEarlierSecrets(state, tx);
    if (!tx.changesNothing() && !changesOnlyFollowedDigests()) {
      state.gitSourceOf(stack).ifPresent(this::warnAboutSource);
    }
  }

  /**
   * A job, such as a migration in a {@code pre_start} step, changes data that no revision holds. It
   * runs only if it is not known to have completed.
   */
  private void warnAboutJobs() {
    tx.written(ServiceRevision.class)
        .filter(next -> next.spec().isOneTimeJob())
        .filter(next ->
            !(next.spec().mode() instanceof Mode.ReplicatedJob(long _, long total) && total == 0))
        .filter(next -> state.spec(next.service()).filter(next.spec()::hasSameTaskConfig).isEmpty())
        .map(next ->
            "job %s runs again as revision %d defines it; the effects of later runs are not undone"
                .formatted(next.spec().name(), target.number()))
        .forEach(message -> tx.warn(new AdmissionWarning(ChangeRisk.JOB_AFFECTED, message, false)));
  }

  /** The files request no specific digest for a service that follows its tag. */
  private boolean changesOnlyFollowedDigests() {
    return tx.changes().stream()
            .filter(change -> change.isChange() && change.kind() != Kind.STACK)
            .allMatch(change ->
                change.kind() == Kind.SERVICE && change.action() == ObjectChange.Action.UPDATED)
        && tx.written(ServiceRevision.class)
            .map(ServiceRevision::spec)
            .allMatch(next ->
                next.followsTag()
                    && current(next)
                        .filter(live ->
                            live.withImageDigest(next.image().digest())
                                .equals(next.withForceUpdateOf(live)))
                        .isPresent());
  }

  /** Self-healing would undo the rollback within seconds, unless the latest commit has failed. */
  private void warnAboutSource(GitSource source) {
    boolean heals =
        source.spec().selfHeal()
            && source.latest().filter(sync -> sync.outcome().isFailure()).isEmpty();
    String effect =
        heals
            ? "its self-healing would undo the rollback; first run 'skep git suspend %s', or revert"
                .formatted(source.meta().name())
            : "its next commit replaces the rollback; also revert";
    tx.warn(
        new AdmissionWarning(
            ChangeRisk.MANAGED_ELSEWHERE,
            "stack %s is managed by Git source %s, and %s the commit"
                .formatted(stack.meta().name(), source.meta().name(), effect),
            heals));
  }

  private Optional<ServiceSpec> current(ServiceSpec restored) {
    return state.serviceByName(restored.name()).flatMap(service -> state.spec(service.id()));
  }

  private Map<String, PayloadVersion> versions(Kind kind, List<Stack.PayloadEntry> parts) {

    return parts.stream()
        .collect(
            Collectors.toMap(
                Stack.PayloadEntry::name,
                part ->
                    state
                        .payload(kind, part.object())
                        .flatMap(found -> found.version(part.digest()))
                        .orElseThrow(() -> missingPart(kind.displayName() + " " + part.name()))));
  }

  private static List<DesiredPayload> payloads(List<Stack.PayloadEntry> parts) {
    return parts.stream()
        .map(part -> new DesiredPayload(part.name(), part.labels(), false, Bytes.EMPTY))
        .toList();
  }

  private RejectedException missingPart(String part) {
    return Rejection.failedPrecondition(
        ("stack %s cannot be rolled back to revision %s: the required version of %s no longer"
                + " exists; apply the files instead")
            .formatted(stack.meta().name(), target.number(), part));
  }
}
