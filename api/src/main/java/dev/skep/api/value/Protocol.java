package dev.skep.api.value;

/** The transport protocol of a published port. */
public enum Protocol {
  TCP,
  UDP,
  SCTP;

  /** Returns the lowercase protocol name, for example {@code tcp}. */
  public String wireName() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
