package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.admission.images.TagGroup;
import dev.skep.admission.images.TagObservation;
import dev.skep.admission.service.CompletedWork;
import dev.skep.admission.service.ForcedUpdates;
import dev.skep.admission.service.ServiceWriter;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision.Cause;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TagStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.ImageName;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Records the checks of image tags, and gives services the new digests. */
public final class ImageUpdateAdmission {
  /** The actor of automatic updates. */
  public static final String ACTOR = "image-updater";

  private ImageUpdateAdmission() {}

  /**
   * Starts the update that a check allows, or else stores what has changed in its result. Nothing
   * is written if the group has changed since the check.
   */
  public static AdmittedRequest observe(ClusterState state, Request request, TagObservation seen) {
    TransactionBuilder tx = new TransactionBuilder(request, Cause.IMAGE_UPDATE);
    TagGroup.following(state, seen.tag()).stream()
        .filter(seen::appliesTo)
        .forEach(group -> observe(tx, group, seen));
    return tx.build();
  }

  private static void observe(TransactionBuilder tx, TagGroup before, TagObservation seen) {
    ClusterState state = before.state();
    Instant now = tx.request().receivedAt();
    TagGroup group = seen.applyTo(before, now);
    boolean available = seen.problem().isEmpty() && group.newDigest().isPresent();
    Optional<TagGroup.Hold> hold = group.automaticHold(seen.digest(), now);
    boolean advances = available && hold.isEmpty();
    Optional<String> target = advances ? Optional.of(seen.digest()) : group.digestToRestore();
    if (target.isPresent()) {
      // A concurrent suspension must prevent the update.
      group.stack().flatMap(state::gitSourceOf).ifPresent(tx::requireUnchanged);
      update(tx, group, advances ? group::isOutdated : group::hasRolledBackDigest, target.get());
      return;
    }
    for (Service service : group.services()) {
      Service stored = state.service(service.id()).orElseThrow();
      TagStatus old = stored.tagStatus();
      TagStatus status = service.tagStatus();
      if (status.equals(old)) {
        continue;
      }
      tx.update(stored, service);
      if (!status.problem().isEmpty() && old.problem().isEmpty()) {
        tx.event(service, EventReason.IMAGE_UPDATE_FAILED, status.problem());
      } else if (available
          && group.isOutdated(service)
          && !status.wasRolledBack(status.digest())
          && !Objects.equals(status.since(), old.since())) {
        tx.event(
            service,
            EventReason.IMAGE_UPDATE_AVAILABLE,
            "%s has the new digest %s, which waits because %s%s"
                .formatted(
                    group.tag(),
                    ImageName.abbreviate(seen.digest()),
                    hold.orElseThrow().reason(),
                    group.advice(service.meta().name(), seen.digest())));
      }
    }
  }

  /** Returns the group of a service, or rejects the request if its image has no tag to follow. */
  public static TagGroup groupOf(ClusterState state, String reference) {
    Service service = ObjectLookup.service(state, reference);
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    return TagGroup.of(state, service)
        .orElseThrow(() ->
            Rejection.failedPrecondition(
                "a registry has no newer image for service %s, because %s; change the image where the service is defined"
                    .formatted(
                        spec.name(), TagGroup.whyUntracked(spec).orElse("it is temporary"))));
  }

  /** Gives a service's group the digest that a check has found, whatever its settings say. */
  public static AdmittedRequest update(
      ClusterState state, Request request, String reference, TagObservation seen) {
    TagGroup group = groupOf(state, reference);
    if (!seen.appliesTo(group)) {
      throw Rejection.temporary(
          "the image of service %s has changed during the request; try again".formatted(reference));
    }
    TransactionBuilder tx = new TransactionBuilder(request, Cause.IMAGE_UPDATE);
    update(
        tx,
        group,
        it -> !seen.equivalents().contains(group.spec(it).image().digest()),
        seen.digest());
    group
        .findRollback(seen.digest())
        .map(it ->
            "service %s has rolled back digest %s before"
                .formatted(it.meta().name(), ImageName.abbreviate(seen.digest())))
        .ifPresent(
            text -> tx.warn(new AdmissionWarning(ChangeRisk.IMAGE_UPDATE_FORCED, text, false)));
    return tx.build();
  }

  /**
   * Updates the selected members in one revision of their stack, as an apply would. After a
   * rolled-back apply it is a direct change, because a revision would release the waiting services
   * with the rest of the failed release.
   */
  private static void update(
      TransactionBuilder tx, TagGroup group, Predicate<Service> selected, String digest) {
    ClusterState state = group.state();
    Optional<Stack> stack = group.stack().filter(it -> it.current().isPresent());
    Optional<StackWriter> history =
        stack.map(it ->
            new StackWriter(
                state,
                tx,
                new DesiredStack(
                    it.meta().name(), it.manifest(), List.of(), List.of(), List.of(), List.of())));
    Map<String, ServiceSpec> specs = new TreeMap<>();
    // The other services of the stack can have 'depends_on' with 'restart'.
    stack.stream()
        .flatMap(it -> StackServices.of(state, it.meta().name()).stream())
        .forEach(service -> specs.put(service.meta().name(), group.spec(service)));
    group.services().stream()
        .filter(selected)
        .map(it -> CompletedWork.resume(state, group.spec(it)).withImageDigest(digest))
        .forEach(spec -> specs.put(spec.name(), spec));
    Map<String, Id> revisions = new HashMap<>();
    for (ServiceSpec spec : ForcedUpdates.withCounters(state, List.copyOf(specs.values()))) {
      Service service = state.serviceByName(spec.name()).orElseThrow();
      List<FieldChange> fields = FieldDiff.changed(state, service, spec, null);
      if (!fields.isEmpty()) {
        revisions.put(spec.name(), ServiceWriter.revise(state, tx, service, spec, fields).id());
        tx.event(service, EventReason.IMAGE_UPDATED, FieldChange.describeAll(fields));
      }
    }
    if (!revisions.isEmpty() && group.findRolledBackApply().isEmpty()) {
      history.ifPresent(writer -> writer.replaceServices(revisions));
    }
  }
}
