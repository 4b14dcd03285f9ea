package dev.skep.api.value;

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
  BACKUP;

  /** Returns the lowercase name shown to users, for example {@code service}. */
  public String displayName() {
    return name().toLowerCase(java.util.Locale.ROOT).replace('_', ' ');
  }
}
