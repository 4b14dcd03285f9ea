package dev.skep.admission.payload;

import static dev.skep.admission.decision.RejectedException.attributeTo;

import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.validation.rules.PayloadRules;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import dev.skep.api.value.PayloadVersion;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies either the secrets or the configs of a stack, and resolves the references in its services
 * to specific versions. Secrets and configs are handled identically.
 */
public final class StackPayloads {
  private final ClusterState state;
  private final Kind kind;
  private final TransactionBuilder tx;
  private final Map<String, FileVersion> current = new HashMap<>();
  private final List<Stack.PayloadEntry> parts = new ArrayList<>();

  /** The object ID and content digest that a secret or config name resolves to. */
  private record FileVersion(Id object, String digest) {}

  /**
   * Creates an instance that adds its changes to the given transaction.
   *
   * @param kind {@link Kind#SECRET} or {@link Kind#CONFIG}
   */
  public StackPayloads(ClusterState state, Kind kind, TransactionBuilder tx) {
    this.state = state;
    this.kind = kind;
    this.tx = tx;
  }

  /** Returns the secrets or configs that the stack owns, sorted by name. */
  public List<Stack.PayloadEntry> parts() {
    return parts.stream().sorted(Comparator.comparing(Stack.PayloadEntry::name)).toList();
  }

  /**
   * Prunes or keeps the objects that were removed from the stack's files. A pruned object is only
   * reported here; it is retained as long as a stack revision refers to it.
   *
   * @return the pruned objects
   */
  public List<Stack.PrunedResource> handleRemoved(List<Stack.PayloadEntry> before, boolean prune) {
    Set<String> desired = parts.stream().map(Stack.PayloadEntry::name).collect(Collectors.toSet());
    List<Stack.PrunedResource> pruned = new ArrayList<>();
    for (Stack.PayloadEntry part : before) {
      Optional<Payload> payload = state.payload(kind, part.object());
      if (payload.isEmpty() || desired.contains(part.name())) {
        continue;
      }
      if (prune) {
        pruned.add(new Stack.PrunedResource(kind, part.object()));
        tx.reportChange(payload.get(), ObjectChange.Action.REMOVED);
      } else {
        parts.add(part);
        tx.requireUnchanged(payload.get());
        tx.reportChange(payload.get(), ObjectChange.Action.KEPT);
      }
    }
    return pruned;
  }

  /**
   * Creates or updates the objects that the stack owns, and checks that its external objects exist.
   */
  public void apply(
      String stack, List<DesiredPayload> desired, Map<String, PayloadVersion> staged) {
    for (DesiredPayload payload : desired) {
      attributeTo(
          kind,
          payload.name(),
          () -> {
            if (!payload.external()) {
              apply(stack, payload, staged.get(payload.name()));
            } else if (find(payload.name()).isEmpty()) {
              throw notFound(List.of(payload.name()));
            }
          });
    }
  }

  private void apply(String stack, DesiredPayload payload, @Nullable PayloadVersion version) {
    checkName(kind, payload.name());
    if (version == null) {
      throw Rejection.invalid(
          kind.displayName() + " " + payload.name() + ": its content was not staged");
    }
    Optional<Payload> existing = find(payload.name());
    if (existing.isEmpty()) {
      recordCurrent(
          payload, create(tx, kind, payload.name(), payload.labels(), version, "").id(), version);
      return;
    }
    if (!stack.equals(existing.get().meta().labels().get(Stack.NAMESPACE_LABEL))) {
      throw Rejection.alreadyExists(
          "name conflicts with an existing object: %s %s already exists"
              .formatted(kind.displayName(), payload.name()));
    }
    update(tx, existing.get(), payload.labels(), version);
    recordCurrent(payload, existing.get().id(), version);
  }

  /** Rejects an invalid secret or config name. */
  public static void checkName(Kind kind, String name) {
    Rejection.check(
        NameRules.validateFileName(name).map(problem -> kind.displayName() + " " + problem));
  }

  /**
   * Validates new content. Existing content is not revalidated, so that it keeps working after a
   * rule is added.
   */
  private static void checkContent(Kind kind, String name, PayloadVersion version) {
    PayloadRules.check(kind, version.sizeBytes()).stream()
        .findFirst()
        .ifPresent(violation -> {
          throw Rejection.invalid(
              kind.displayName() + " " + name + ": " + violation.manifestMessage());
        });
  }

  /**
   * Creates a secret or config from its definition in a file.
   *
   * @param templateDriver the template language, or empty if each reference specifies its own
   */
  public static Resource create(
      TransactionBuilder tx,
      Kind kind,
      String name,
      Map<String, String> labels,
      PayloadVersion version,
      String templateDriver) {
    checkContent(kind, name, version);
    Metadata meta = tx.newMetadata(kind, name, labels);
    Payload payload = Payload.of(kind, meta, version, templateDriver);
    tx.create(payload, FieldDiff.created(payload));
    return payload;
  }

  /** Updates the labels and content of a secret or config. */
  public static void update(
      TransactionBuilder tx, Payload existing, Map<String, String> labels, PayloadVersion version) {
    if (existing.version(version.digest()).isEmpty()) {
      checkContent(existing.kind(), existing.meta().name(), version);
    }
    Metadata meta = existing.meta().withLabels(labels);
    tx.updateIfChanged(
        existing, existing.replaceVersions(withCurrent(existing, version)).with(meta));
  }

  private void recordCurrent(DesiredPayload payload, Id object, PayloadVersion version) {
    current.put(payload.name(), new FileVersion(object, version.digest()));
    parts.add(new Stack.PayloadEntry(payload.name(), payload.labels(), object, version.digest()));
  }

  /**
   * Returns the version list with the given version at the end, as the current version. Earlier
   * versions are kept until they are unused and garbage-collected.
   */
  private static List<PayloadVersion> withCurrent(Payload existing, PayloadVersion version) {
    List<PayloadVersion> versions = new ArrayList<>(existing.versions());
    versions.removeIf(known -> known.digest().equals(version.digest()));
    versions.add(existing.version(version.digest()).orElse(version));
    return versions;
  }

  /**
   * Resolves each secret or config reference to a version. References that already have a version
   * keep it. All missing objects are reported in a single rejection.
   */
  public List<FileReference> resolve(List<FileReference> files) {
    List<FileReference> resolved = new ArrayList<>();
    List<String> missing = new ArrayList<>();
    for (FileReference file : files) {
      @Nullable FileVersion version =
          file.object() == null
              ? resolveByName(file.name())
              : resolvePinned(file.object(), file.digest());
      if (version == null) {
        missing.add(file.name());
      } else {
        FileReference found = file.resolved(version.object(), version.digest());
        resolved.add(isTemplate(version.object()) ? found.asTemplate() : found);
      }
    }
    if (!missing.isEmpty()) {
      throw notFound(missing);
    }
    return resolved;
  }

  private boolean isTemplate(Id object) {
    return state
        .payload(kind, object)
        .or(() -> tx.written(Payload.class).filter(it -> it.id().equals(object)).findFirst())
        .map(Payload::templateDriver)
        .filter(driver -> !driver.isEmpty())
        .isPresent();
  }

  private @Nullable FileVersion resolvePinned(Id object, String digest) {
    Optional<Payload> found = state.payload(kind, object);
    if (found.flatMap(payload -> payload.version(digest)).isEmpty()) {
      return null;
    }
    tx.requireUnchanged(found.get());
    return new FileVersion(object, digest);
  }

  private @Nullable FileVersion resolveByName(String name) {
    if (current.containsKey(name)) {
      return current.get(name);
    }
    Optional<Payload> found = find(name);
    if (found.isEmpty()) {
      return null;
    }
    tx.requireUnchanged(found.get());
    FileVersion version =
        new FileVersion(found.get().id(), found.get().versions().getLast().digest());
    current.put(name, version);
    return version;
  }

  /** Returns the rejection for missing objects, with the same message as Docker Swarm. */
  private RejectedException notFound(List<String> missing) {
    String names = missing.stream().distinct().collect(Collectors.joining(", "));
    return Rejection.invalid(
        kind.displayName() + (missing.size() == 1 ? "" : "s") + " not found: " + names,
        "To create a %1$s, run 'skep %1$s create %2$s FILE'."
            .formatted(kind.displayName(), missing.getFirst()));
  }

  private Optional<Payload> find(String name) {
    return tx.find(state, kind, name).map(Payload.class::cast);
  }
}
