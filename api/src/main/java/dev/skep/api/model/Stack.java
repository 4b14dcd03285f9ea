package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A stack: an applied manifest and the resources created from it. As in Docker, the stack's
 * resources also have the {@link #NAMESPACE_LABEL} label.
 *
 * @param meta the metadata, including the stack's name
 * @param manifest the most recently applied manifest, resolved and in JSON format
 * @param revisions the most recent revisions, oldest first, limited by {@link #MAX_REVISIONS} and
 *     by their encoded size
 * @param removingSince the time at which removal started, or null if the stack is not being
 *     removed. The stack keeps its name until its services are deleted, so that its networks,
 *     secrets, and configs can be deleted afterward. Applying the stack again cancels the removal.
 * @param pruned the resources that are no longer in the files; each is deleted once it is unused,
 *     and may already have been deleted
 * @param expiry the stack's lifetime, or null if the stack is permanent
 * @param source the {@linkplain dev.skep.api.value.SourceLocation location} of the project that
 *     last changed the stack, or empty if it is not known
 */
@Withers
public record Stack(
    Metadata meta,
    String manifest,
    List<Revision> revisions,
    @Nullable Instant removingSince,
    List<PrunedResource> pruned,
    @Nullable StackExpiry expiry,
    @SinceLevel(3) String source)
    implements Resource, StackBuilder.With {
  /** The label that Docker's tools use to identify a stack's resources. */
  public static final String NAMESPACE_LABEL = "com.docker.stack.namespace";

  /** The service label that has the image reference as it was written in the Compose file. */
  public static final String IMAGE_LABEL = "com.docker.stack.image";

  /**
   * Maximum number of retained revisions. Older revisions are dropped to limit the size of the
   * stack resource, except for the latest one that converged.
   */
  public static final int MAX_REVISIONS = 10;

  public Stack {
    revisions = Immutable.list(revisions);
    pruned = Immutable.list(pruned);
    source = Immutable.string(source);
  }

  /** Returns the name of the stack that an object's labels assign it to, or an empty string. */
  public static String nameIn(Map<String, String> labels) {
    return labels.getOrDefault(NAMESPACE_LABEL, "");
  }

  /** Creates a permanent stack that is not being removed and has no pruned resources. */
  public static Stack of(Metadata meta, String manifest, List<Revision> revisions) {
    return new Stack(meta, manifest, revisions, null, List.of(), null, "");
  }

  /**
   * Returns a copy that is marked as being removed. The timestamp is replaced with the commit time.
   */
  public Stack markRemoving() {
    return withRemovingSince(Instant.EPOCH);
  }

  /** Returns whether the stack is being removed. */
  public boolean isRemoving() {
    return removingSince != null;
  }

  /** Returns whether a resource has this stack's namespace label. */
  public boolean owns(Resource resource) {
    return meta.name().equals(resource.meta().labels().get(NAMESPACE_LABEL));
  }

  /** Returns the latest revision, or empty if the stack has not been applied yet. */
  public Optional<Revision> current() {
    return revisions.isEmpty() ? Optional.empty() : Optional.of(revisions.getLast());
  }

  /** Returns a copy in which the latest revision, which must exist, has another status. */
  public Stack withCurrentStatus(RevisionStatus status) {
    List<Revision> updated = new ArrayList<>(revisions);
    updated.add(updated.removeLast().withStatus(status));
    return withRevisions(updated);
  }

  /**
   * Returns the revision with the given number, or empty if it does not exist or is no longer
   * retained.
   */
  public Optional<Revision> revision(long number) {
    return revisions.stream().filter(revision -> revision.number() == number).findFirst();
  }

  /**
   * Returns the manifest of a revision. The latest revision's manifest is stored on the stack
   * itself.
   */
  public String manifestOf(Revision revision) {
    return current().filter(revision::equals).isPresent() ? manifest : revision.manifest();
  }

  /**
   * A revision of a stack, with everything needed to roll back to it.
   *
   * @param number the revision number, starting at 1
   * @param appliedAt the commit time of the apply
   * @param services the service revision IDs, by service name
   * @param networks the networks that the stack owns
   * @param secrets the secrets that the stack owns
   * @param configs the configs that the stack owns
   * @param appliedBy the caller that applied the revision, or empty if unknown
   * @param files the names of the applied files, or empty if unknown
   * @param summary a human-readable summary of the changes
   * @param manifest the manifest; empty for the latest revision, whose manifest is stored on the
   *     stack itself
   * @param monitored the names of the services that were healthy and that the revision does not
   *     change. They fail it only if it breaks them.
   * @param alreadyDegraded the names of the services that were degraded and that the revision does
   *     not change. They do not affect its outcome.
   * @param status the outcome, which no longer changes once the stack has a later revision
   */
  @Withers
  public record Revision(
      long number,
      Instant appliedAt,
      Map<String, Id> services,
      List<NetworkEntry> networks,
      List<PayloadEntry> secrets,
      List<PayloadEntry> configs,
      String appliedBy,
      List<String> files,
      String summary,
      String manifest,
      List<String> monitored,
      List<String> alreadyDegraded,
      RevisionStatus status)
      implements StackRevisionBuilder.With {
    public Revision {
      services = Immutable.map(services);
      networks = Immutable.list(networks);
      secrets = Immutable.list(secrets);
      configs = Immutable.list(configs);
      appliedBy = Immutable.string(appliedBy);
      files = Immutable.list(files);
      summary = Immutable.string(summary);
      manifest = Immutable.string(manifest);
      monitored = Immutable.list(monitored);
      alreadyDegraded = Immutable.list(alreadyDegraded);
      status = Objects.requireNonNullElse(status, RevisionStatus.INITIAL);
    }

    /** Returns whether the recorded outcome is that the revision converged. */
    public boolean hasConverged() {
      return status.outcome() == RolloutOutcome.CONVERGED;
    }

    /** Returns whether the revision converged, and a service revision was part of that outcome. */
    public boolean hasConvergedWith(String service, Id revision) {
      return hasConverged()
          && revision.equals(services.get(service))
          && !alreadyDegraded.contains(service);
    }

    /** Returns the revision's secrets and configs. */
    public Stream<PayloadEntry> payloads() {
      return Stream.concat(secrets.stream(), configs.stream());
    }

    /**
     * Returns whether both revisions describe the same resources, regardless of who applied them
     * and when.
     */
    public boolean hasSameResources(Revision other) {
      return services.equals(other.services)
          && networks.equals(other.networks)
          && secrets.equals(other.secrets)
          && configs.equals(other.configs);
    }
  }

  /**
   * The recorded outcome of a revision.
   *
   * @param outcome the outcome so far
   * @param message the reason why the revision failed or was superseded, or the services that were
   *     already degraded if it converged
   * @param convergedAt the time at which the revision first converged, or null if it never has
   */
  public record RevisionStatus(
      RolloutOutcome outcome, String message, @Nullable Instant convergedAt) {
    /** The status of a revision that has just been applied. */
    public static final RevisionStatus INITIAL =
        new RevisionStatus(RolloutOutcome.PROGRESSING, "", null);

    private static final int MAX_MESSAGE_LENGTH = 500;

    public RevisionStatus {
      message = Strings.storedLine(Immutable.string(message), MAX_MESSAGE_LENGTH);
    }
  }

  /** A reference to a network, secret, or config that was removed from a stack's files. */
  public record PrunedResource(Kind kind, Id id) {}

  /**
   * A network in a stack revision.
   *
   * @param name the network name
   * @param labels the network's labels
   * @param spec the network spec, which allows the network to be recreated
   */
  public record NetworkEntry(String name, Map<String, String> labels, Network.Spec spec) {
    public NetworkEntry {
      labels = Immutable.map(labels);
    }
  }

  /**
   * A secret or config in a stack revision. Its content is retained as long as a revision refers to
   * it.
   *
   * @param name the name of the secret or config
   * @param labels the labels of the secret or config
   * @param object the ID of the secret or config
   * @param digest the digest of the version that was current in this revision
   */
  public record PayloadEntry(String name, Map<String, String> labels, Id object, String digest) {
    public PayloadEntry {
      labels = Immutable.map(labels);
    }
  }
}
