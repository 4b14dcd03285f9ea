package dev.skep.agent.transfer;

/** The only writer of an incomplete copy. Any thread can call the methods. */
interface CopyWriter {
  /** Returns the fencing token that a request needs in order to replace this writer. */
  long token();

  /** Makes the writer end soon, if it can be interrupted. */
  void abort();

  /** Waits until the writer has ended. */
  void awaitEnd() throws InterruptedException;
}
