package dev.skep.api.value;

import dev.skep.api.SinceLevel;
import java.util.Set;
import java.util.stream.Stream;

/** The resource kinds. Their names are part of the storage format and the CLI. */
public enum Kind {
  CLUSTER,
  NODE,
  SERVICE,
  SERVICE_REVISION,
  TASK,
  NETWORK,
  SECRET,
  CONFIG,
  POLICY,
  STACK,
  REMOVED_STACK,
  BLOB,
  SET,
  NOTIFICATION,
  VOLUME,
  TOKEN,
  GITSOURCE,
  DECRYPTION_KEY,
  INGRESS,
  CERTIFICATE,
  ACME_ACCOUNT,
  BACKUP,
  VOLUME_CLEANUP,
  @SinceLevel(2)
  FLOATINGADDRESS,
  @SinceLevel(2)
  ROUTE_SUSPENSION,
  @SinceLevel(2)
  IDENTITYPROVIDER;

  /** Returns the lowercase name shown to users, for example {@code service}. */
  public String displayName() {
    return name().toLowerCase(java.util.Locale.ROOT).replace('_', ' ');
  }

  /** Returns the name in arguments and manifests, for example {@code decryption-key}. */
  public String argumentName() {
    return displayName().replace(' ', '-');
  }

  /**
   * Returns the kinds that events can be about, which watches and notifications can select. The
   * other kinds are internal records.
   */
  public static Stream<Kind> withEvents() {
    Set<Kind> internal =
        Set.of(
            SERVICE_REVISION, REMOVED_STACK, BLOB, ACME_ACCOUNT, VOLUME_CLEANUP, ROUTE_SUSPENSION);
    return Stream.of(values()).filter(kind -> !internal.contains(kind));
  }
}
