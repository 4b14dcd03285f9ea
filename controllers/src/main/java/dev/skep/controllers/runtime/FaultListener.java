package dev.skep.controllers.runtime;

/**
 * Receives unexpected errors from the controller driver. The server logs them, and simulations fail
 * on them.
 */
@FunctionalInterface
public interface FaultListener {
  /**
   * Called when a controller or the store throws an unexpected exception.
   *
   * @param context the controller and its key, or the transaction
   * @param cause the exception
   */
  void onFault(String context, Throwable cause);
}
