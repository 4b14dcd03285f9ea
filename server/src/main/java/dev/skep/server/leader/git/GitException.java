package dev.skep.server.leader.git;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** A failure to read a repository. The message includes the fix, and never a credential. */
public final class GitException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The causes of a failure. */
  public enum Reason {
    UNREACHABLE,
    TIMEOUT,
    DOWNLOAD_QUEUED,
    AUTHENTICATION_FAILED,
    REPOSITORY_NOT_FOUND,
    REF_NOT_FOUND,
    HOST_KEY_REJECTED,
    CERTIFICATE_REJECTED,
    INVALID_CREDENTIALS,
    TOO_LARGE,
    FETCH_FAILED;

    /** Returns the CamelCase name that health conditions use. */
    public String wireName() {
      return Arrays.stream(name().split("_"))
          .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
          .collect(Collectors.joining());
    }
  }

  private final Reason reason;

  GitException(Reason reason, String message) {
    super(message, null, false, false);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }

  /** Returns the message, which is never null. */
  public String problem() {
    return String.valueOf(getMessage());
  }
}
