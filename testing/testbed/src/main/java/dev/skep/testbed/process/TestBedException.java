package dev.skep.testbed.process;

/**
 * Thrown when a test bed operation fails. The message states what failed, where, and how to fix it.
 */
public final class TestBedException extends RuntimeException {
  public TestBedException(String message) {
    super(message);
  }

  public TestBedException(String message, Throwable cause) {
    super(message, cause);
  }
}
