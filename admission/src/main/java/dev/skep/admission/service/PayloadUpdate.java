package dev.skep.admission.service;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.network.IpCapacityCheck;
import dev.skep.admission.payload.BackupPasswords;
import dev.skep.admission.payload.StackPayloads;
import dev.skep.api.model.Access;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Payload;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.util.List;
import java.util.Optional;

/** Admission rules for {@code secret update} and {@code config update}. */
public final class PayloadUpdate {
  private PayloadUpdate() {}

  /**
   * Makes a version current, and updates the requester's services that use another one. They are
   * also updated if the version is already current, so a request can be repeated after a rollback.
   */
  public static AdmittedRequest apply(
      ClusterState state, Request request, Access access, Payload payload, PayloadVersion version) {
    checkNotProjectFiles(state, payload);
    Kind kind = payload.kind();
    TransactionBuilder tx = new TransactionBuilder(request, kind.displayName() + " update");
    StackPayloads.update(tx, payload, payload.meta().labels(), version);
    Payload after = tx.written(Payload.class).findFirst().orElse(payload);
    if (!tx.changesNothing()) {
      tx.event(
          after,
          kind == Kind.SECRET ? EventReason.SECRET_UPDATED : EventReason.CONFIG_UPDATED,
          "content updated");
      warnAboutOwner(state, tx, payload);
    }
    PayloadRollout.apply(
        state,
        tx,
        List.of(after),
        service -> access.manages(Stack.nameIn(service.meta().labels())));
    MaintenancePages.check(state, tx);
    BackupPasswords.warnIfLost(state, tx);
    IpCapacityCheck.check(state, tx);
    return tx.build();
  }

  private static void checkNotProjectFiles(ClusterState state, Payload payload) {
    if (state
        .resources(Kind.SERVICE_REVISION)
        .flatMap(revision -> ((ServiceRevision) revision).spec().files())
        .anyMatch(file -> file.archive() && payload.id().equals(file.object()))) {
      throw Rejection.failedPrecondition(
          "secret %s contains project files of stack %s; change the files and apply the stack"
              .formatted(payload.meta().name(), Stack.nameIn(payload.meta().labels())));
    }
  }

  /** Warns that the files which define the object still have its previous content. */
  private static void warnAboutOwner(ClusterState state, TransactionBuilder tx, Payload payload) {
    Optional<Stack> stack =
        state
            .stackByName(Stack.nameIn(payload.meta().labels()))
            .filter(it ->
                it.current().stream()
                    .flatMap(Stack.Revision::payloads)
                    .anyMatch(entry -> entry.object().equals(payload.id())));
    Optional<String> set =
        state
            .resources(Kind.SET)
            .filter(it -> ((ApplySet) it).member(payload.kind(), payload.id()).isPresent())
            .map(it -> it.meta().name())
            .findFirst();
    Optional<GitSource> source =
        stack
            .flatMap(state::gitSourceOf)
            .or(() ->
                state
                    .gitSources()
                    .filter(it -> !it.spec().suspend() && set.equals(Optional.of(it.spec().set())))
                    .findFirst());
    String subject = payload.kind().displayName() + " " + payload.meta().name();
    if (source.isPresent()) {
      boolean heals = source.get().spec().selfHeal();
      String message =
          "%s is managed by Git source %s, whose %s restores the content in the repository; commit the new content"
              .formatted(
                  subject, source.get().meta().name(), heals ? "self-healing" : "next commit");
      tx.warn(new AdmissionWarning(ChangeRisk.MANAGED_ELSEWHERE, message, heals));
    } else {
      stack
          .map(it -> "stack " + it.meta().name())
          .or(() -> set.map(name -> "apply set " + name))
          .map(owner ->
              "%s belongs to %s, whose next apply restores the content in its files; change it there too"
                  .formatted(subject, owner))
          .ifPresent(message ->
              tx.warn(new AdmissionWarning(ChangeRisk.MANAGED_ELSEWHERE, message, false)));
    }
  }
}
