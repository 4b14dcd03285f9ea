package dev.skep.cli.template;

/** Thrown when a template has a syntax error or cannot be evaluated. */
public final class TemplateException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception whose message describes the error and its location in the template. */
  TemplateException(String message) {
    super(message, null, false, false);
  }
}
