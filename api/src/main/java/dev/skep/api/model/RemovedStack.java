package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.RegistryLogin;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The last state of a removed stack, from which a rollback can restore it. The copy is
 * self-contained, so the stack's objects are deleted as usual and their names are free again.
 *
 * <p>The Docker CLI removes a stack one service at a time. In that case the copy is written when
 * the first service is removed, and it can be restored only after the last one has been removed.
 *
 * @param meta the metadata, with the stack's name; the creation time is the time of the removal
 * @param manifest the stack's manifest, or empty if it was deployed through the Docker API
 * @param revisions the IDs of the service revisions that were copied
 * @param services the service specs; empty if the stack was too large to be retained
 * @param logins the registry credentials of the services, oldest first
 * @param networks the networks that the stack owned
 * @param secrets the secrets that the stack owned
 * @param configs the configs that the stack owned
 * @param removedBy the caller that removed the stack
 * @param sizeBytes the approximate size, including the content of secrets and configs
 * @param ttl the stack's time to live, or null if it was permanent
 * @param stack the ID of the stack object, by which an apply set owns it, or null if it is unknown
 */
@Withers
public record RemovedStack(
    Metadata meta,
    String manifest,
    List<Id> revisions,
    List<ServiceSpec> services,
    List<RegistryLogin> logins,
    List<Stack.NetworkEntry> networks,
    List<Content> secrets,
    List<Content> configs,
    String removedBy,
    long sizeBytes,
    @Nullable Duration ttl,
    @SinceLevel(2) @Nullable Id stack)
    implements Resource, RemovedStackBuilder.With {
  /** How long a removed stack can be restored. */
  public static final Duration RETENTION = Duration.ofDays(7);

  public RemovedStack {
    manifest = Immutable.string(manifest);
    revisions = Immutable.list(revisions);
    services = Immutable.list(services);
    logins = Immutable.list(logins);
    networks = Immutable.list(networks);
    secrets = Immutable.list(secrets);
    configs = Immutable.list(configs);
    removedBy = Immutable.string(removedBy);
  }

  /** Returns the time at which the copy is deleted. */
  public Instant expiresAt() {
    return meta.createdAt().plus(RETENTION);
  }

  /** Returns an empty stack with this copy's metadata, for use as the subject of an event. */
  public Stack asStack() {
    return Stack.of(meta, "", List.of());
  }

  @Override
  public List<PayloadVersion> contents() {
    return Stream.concat(
            Stream.concat(secrets.stream(), configs.stream()).map(Content::version),
            logins.stream().map(RegistryLogin::credentials))
        .toList();
  }

  /**
   * A secret or config of a removed stack.
   *
   * @param name the name of the secret or config
   * @param labels the labels of the secret or config
   * @param version the version to restore
   */
  public record Content(String name, Map<String, String> labels, PayloadVersion version) {
    public Content {
      labels = Immutable.map(labels);
    }
  }
}
