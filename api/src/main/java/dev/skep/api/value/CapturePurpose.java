package dev.skep.api.value;

/** The user of a volume's local capture. Each has its own directory on the node. */
public enum CapturePurpose {
  /** The rounds of a standby copy. */
  STANDBY,
  /** A backup. */
  BACKUP
}
