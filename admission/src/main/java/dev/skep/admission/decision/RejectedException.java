package dev.skep.admission.decision;

import dev.skep.api.value.Kind;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Thrown by admission rules to reject a request. The exception uses the rejection's message. */
public final class RejectedException extends RuntimeException {
  private final transient Rejection rejection;
  private final transient @Nullable Subject subject;

  /** The object in a request whose definition caused a rejection. */
  public record Subject(Kind kind, String name) {}

  public RejectedException(Rejection rejection) {
    this(rejection, null);
  }

  private RejectedException(Rejection rejection, @Nullable Subject subject) {
    // A rejection is an expected outcome, so skip the cost of filling in a stack trace.
    super(rejection.message(), null, false, false);
    this.rejection = rejection;
    this.subject = subject;
  }

  /**
   * Runs the admission rules for one object of a manifest. A rejection names that object as its
   * subject, so that the error can include the object's file and line.
   */
  public static void attributeTo(Kind kind, String name, Runnable rules) {
    try {
      rules.run();
    } catch (RejectedException e) {
      throw new RejectedException(e.rejection, new Subject(kind, name));
    }
  }

  /** Returns the object whose definition caused the rejection, if it is known. */
  public Optional<Subject> subject() {
    return Optional.ofNullable(subject);
  }

  /** Returns the rejection that this exception carries. */
  public Rejection rejection() {
    return rejection;
  }
}
