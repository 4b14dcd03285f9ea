package dev.skep.admission.applyset;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.admission.network.StackNetworks;
import dev.skep.admission.payload.StackPayloads;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.intent.DesiredGitSource;
import dev.skep.api.intent.DesiredIdentityProvider;
import dev.skep.api.intent.DesiredIngress;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredNotification;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredPolicy;
import dev.skep.api.intent.StandalonePayload;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Event;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Policy;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.json.JsonWriter;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies the networks, secrets, configs, policies, notifications, Git sources and Ingress that do
 * not belong to a stack.
 */
record ApplySetObjects(ClusterState state, TransactionBuilder tx, ApplySetMembers members) {
  /** Creates or updates a network. */
  void apply(DesiredNetwork desired) {
    Optional<Network> existing = state.networkByName(desired.name());
    if (existing.isEmpty()) {
      members.claim(StackNetworks.create(state, tx, desired));
      return;
    }
    StackNetworks.checkSpecUnchanged(existing.get(), desired, "it");
    checkNotOwnedByStack(existing.get());
    members.claim(existing.get());
    StackNetworks.relabel(tx, existing.get(), desired.labels());
  }

  /** Creates or updates a policy. */
  void apply(DesiredPolicy desired) {
    Optional<Resource> existing = ObjectLookup.findByName(state, Kind.POLICY, desired.name());
    Metadata meta =
        existing
            .map(policy -> policy.meta().withLabels(desired.labels()))
            .orElseGet(() -> tx.newMetadata(Kind.POLICY, desired.name(), desired.labels()));
    Policy policy =
        new Policy(
            meta,
            JsonWriter.compact(desired.schema()),
            desired.message(),
            desired.enforce(),
            desired.appliesTo());
    members.claim(policy);
    if (existing.isEmpty()) {
      tx.create(policy, FieldDiff.created(policy));
    } else {
      tx.updateIfChanged(existing.get(), policy);
    }
  }

  /**
   * Creates or updates a notification. A new notification receives only events that occur after its
   * creation.
   */
  void apply(DesiredNotification desired) {
    Optional<Notification> existing =
        ObjectLookup.findByName(state, Kind.NOTIFICATION, desired.name())
            .map(Notification.class::cast);
    long lastEvent = state.events().mapToLong(Event::number).max().orElse(0);
    if (existing.isEmpty()) {
      Metadata meta = tx.newMetadata(Kind.NOTIFICATION, desired.name(), desired.labels());

      Notification created = new Notification(meta, desired.spec(), lastEvent, "");
      members.claim(created);
      tx.create(created, FieldDiff.created(created));
      return;
    }
    Notification before = existing.get();
    Notification after =
        before.withMeta(before.meta().withLabels(desired.labels())).withSpec(desired.spec());
    if (before.spec().alerts() != after.spec().alerts()) {
      // A switch between events and alerts replays neither.
      after = after.withAlertState(null).withLastSentEvent(lastEvent);
    }
    members.claim(after);
    tx.updateIfChanged(
        before,
        before.spec().equals(after.spec())
            ? after
            : after.withProblem("").withHeartbeatProblem(""));
  }

  /** Creates or updates an identity provider. */
  void apply(DesiredIdentityProvider desired) {
    if (ObjectLookup.findByName(state, Kind.IDENTITYPROVIDER, desired.name()).orElse(null)
        instanceof IdentityProvider before) {
      IdentityProvider after =
          before.withMeta(before.meta().withLabels(desired.labels())).withSpec(desired.spec());
      members.claim(after);
      tx.updateIfChanged(before, after);
      return;
    }
    if (Stream.concat(state.identityProviders(), tx.written(IdentityProvider.class))
            .map(IdentityProvider::id)
            .distinct()
            .count()
        >= IdentityProvider.MAX_PROVIDERS) {
      throw Rejection.failedPrecondition(
          "a cluster can have at most %d identity providers; delete one first"
              .formatted(IdentityProvider.MAX_PROVIDERS));
    }
    Metadata meta = tx.newMetadata(Kind.IDENTITYPROVIDER, desired.name(), desired.labels());
    IdentityProvider created = new IdentityProvider(meta, desired.spec(), "");
    members.claim(created);
    tx.create(created, FieldDiff.created(created));
  }

  /** Creates or updates a Git source. Its status is preserved. */
  void apply(DesiredGitSource desired) {
    if (ObjectLookup.findByName(state, Kind.GITSOURCE, desired.name()).orElse(null)
        instanceof GitSource before) {
      GitSource after =
          before.reconfigure(desired.spec()).withMeta(before.meta().withLabels(desired.labels()));
      members.claim(after);
      tx.updateIfChanged(before, after);
    } else {
      members.claim(SourceRules.create(tx, desired));
    }
  }

  /** Creates or replaces the proxy's settings. */
  void apply(DesiredIngress desired) {
    if (desired.spec().persistConfig() && state.cluster().map(Cluster::unlockKey).isPresent()) {
      throw Rejection.failedPrecondition(Ingress.AUTOLOCK_CONFLICT);
    }
    boolean startsProxy = state.featureLevel() >= FeatureLevel.MAINTENANCE_PAGES;
    if (ObjectLookup.findByName(state, Kind.INGRESS, Ingress.NAME).orElse(null)
        instanceof Ingress before) {
      Ingress after =
          new Ingress(
              before.meta().withLabels(desired.labels()),
              desired.spec(),
              desired.spec().equals(before.spec()) ? before.startsProxy() : startsProxy);
      members.claim(after);
      tx.updateIfChanged(before, after);
    } else {
      Ingress created =
          new Ingress(
              tx.newMetadata(Kind.INGRESS, Ingress.NAME, desired.labels()),
              desired.spec(),
              startsProxy);
      members.claim(created);
      tx.create(created, FieldDiff.created(created));
    }
  }

  /** Rejects an object that belongs to a stack. */
  static void checkNotOwnedByStack(Resource resource) {
    String stack = resource.meta().labels().get(Stack.NAMESPACE_LABEL);
    if (stack != null) {
      throw Rejection.alreadyExists(
          "%s %s belongs to stack %s; manage it in that stack's files"
              .formatted(resource.kind().displayName(), resource.meta().name(), stack));
    }
  }

  /** Creates or updates a secret or config. Without staged content, it keeps its content. */
  void apply(StandalonePayload object, StagedPayloads staged) {
    Kind kind = object.kind().storedKind();
    DesiredPayload desired = object.payload();
    String driver = object.templateDriver();
    @Nullable PayloadVersion version =
        (kind == Kind.SECRET ? staged.secrets() : staged.configs()).get(desired.name());
    StackPayloads.checkName(kind, desired.name());
    Optional<Payload> existing =
        state.idByName(kind, desired.name()).flatMap(id -> state.payload(kind, id));
    if (existing.isPresent()) {
      checkNotOwnedByStack(existing.get());
      if (!driver.isEmpty() && !driver.equals(existing.get().templateDriver())) {
        throw Rejection.invalid(
            "%s %s already exists without a template driver, which cannot be changed; use a different name or remove it first"
                .formatted(kind.displayName(), desired.name()));
      }
      members.claim(existing.get());
      PayloadVersion target = version == null ? existing.get().versions().getLast() : version;
      StackPayloads.update(tx, existing.get(), desired.labels(), target);
    } else if (version != null) {
      members.claim(
          StackPayloads.create(tx, kind, desired.name(), desired.labels(), version, driver));
    } else {
      throw Rejection.invalid(
          "%s %s does not exist, so its manifest must include the content"
              .formatted(kind.displayName(), desired.name()));
    }
  }
}
