package dev.skep.api.intent;

import dev.skep.api.value.Kind;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The table of the kinds that a manifest can have. Reading, applying, exporting, and the commands
 * that take a kind as an argument all follow this table.
 *
 * <p>The kinds are in dependency order: an object can refer only to objects of earlier kinds, or
 * tolerates that they are missing. Objects are applied, reported and exported in this order.
 */
public enum ManifestKind {
  CLUSTER("Cluster", Kind.CLUSTER, Trait.SINGLETON),
  NODE("Node", Kind.NODE, Trait.HEALTH),
  NETWORK("Network", Kind.NETWORK),
  SECRET("Secret", Kind.SECRET),
  CONFIG("Config", Kind.CONFIG),
  POLICY("Policy", Kind.POLICY),
  NOTIFICATION("Notification", Kind.NOTIFICATION, Trait.CONFIDENTIAL),
  IDENTITYPROVIDER("IdentityProvider", Kind.IDENTITYPROVIDER),
  GITSOURCE("GitSource", Kind.GITSOURCE, Trait.HEALTH),
  BACKUP("Backup", Kind.BACKUP, Trait.HEALTH),
  INGRESS("Ingress", Kind.INGRESS, Trait.SINGLETON),
  FLOATINGADDRESS("FloatingAddress", Kind.FLOATINGADDRESS, Trait.HEALTH, Trait.CONFIDENTIAL),
  STACK("Stack", Kind.STACK, Trait.HEALTH, Trait.CONFIDENTIAL);

  /** The properties that distinguish kinds in shared code. */
  private enum Trait {
    SINGLETON,
    HEALTH,
    CONFIDENTIAL
  }

  private final String documentName;
  private final Kind storedKind;

  @SuppressWarnings("ImmutableEnumChecker") // Set.of returns an immutable set.
  private final Set<Trait> traits;

  ManifestKind(String documentName, Kind storedKind, Trait... traits) {
    this.documentName = documentName;
    this.storedKind = storedKind;
    this.traits = Set.of(traits);
  }

  /** Returns the value of {@code kind} in a document, for example {@code GitSource}. */
  public String documentName() {
    return documentName;
  }

  /** Returns the name in the CLI and the API, for example {@code gitsource}. */
  public String displayName() {
    return storedKind.displayName();
  }

  /** Returns the kind of the resource that stores an object of this kind. */
  public Kind storedKind() {
    return storedKind;
  }

  /** Returns whether a cluster has at most one object of this kind, named {@code default}. */
  public boolean isSingleton() {
    return traits.contains(Trait.SINGLETON);
  }

  /**
   * Returns whether the objects have a health condition, which is {@code health} in their views.
   */
  public boolean hasHealth() {
    return traits.contains(Trait.HEALTH);
  }

  /**
   * Returns whether the manifest's values can contain credentials. Drift reports omit such values,
   * and the diff of a Git source shows them only to clients that manage the object.
   */
  public boolean isConfidential() {
    return traits.contains(Trait.CONFIDENTIAL);
  }

  /** Returns all kinds, in dependency order. */
  public static Stream<ManifestKind> all() {
    return Arrays.stream(values());
  }

  /** Returns the kind with the given {@link #documentName}, or empty if there is none. */
  public static Optional<ManifestKind> byDocumentName(String name) {
    return all().filter(kind -> kind.documentName.equals(name)).findFirst();
  }

  /** Returns the kind with the given {@link #displayName}, or empty if there is none. */
  public static Optional<ManifestKind> byDisplayName(String name) {
    return all().filter(kind -> kind.displayName().equals(name)).findFirst();
  }

  /**
   * Returns the kind of manifest that declares resources of the given kind, which is {@link #STACK}
   * for a service. Returns empty for resources that no manifest declares, such as tasks.
   */
  public static Optional<ManifestKind> declaring(Kind resource) {
    Kind stored = resource == Kind.SERVICE ? Kind.STACK : resource;
    for (ManifestKind kind : values()) {
      if (kind.storedKind == stored) {
        return Optional.of(kind);
      }
    }
    return Optional.empty();
  }
}
