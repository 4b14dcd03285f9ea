package dev.skep.agent.fencing;

import java.io.IOException;

/** The agent's interface to the watchdog that enforces lease expiry. */
interface Watchdog {
  /**
   * Returns the most recently published leases, which may have been written by a previous agent
   * process.
   */
  LeaseFile.Content readLeases();

  /**
   * Publishes the leases to enforce from now on.
   *
   * @throws IOException if they cannot be published, in which case the previous leases remain in
   *     effect
   */
  void writeLeases(LeaseFile.Content content) throws IOException;

  /**
   * Checks that the watchdog is running and tries to start it if it is not. Returns the reason it
   * is not running, or an empty string if it is healthy.
   */
  String checkHealth();

  /** Returns a no-op watchdog, for runtimes whose containers cannot outlive this process. */
  static Watchdog none() {
    return new Watchdog() {
      @Override
      public LeaseFile.Content readLeases() {
        return LeaseFile.Content.empty();
      }

      @Override
      public void writeLeases(LeaseFile.Content content) {}

      @Override
      public String checkHealth() {
        return "";
      }
    };
  }
}
