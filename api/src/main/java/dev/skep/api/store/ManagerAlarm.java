package dev.skep.api.store;

import dev.skep.api.Id;

/**
 * A condition, such as a full disk, that prevents a manager from working until an operator
 * intervenes.
 *
 * @param manager the manager's node ID
 * @param name the manager's hostname
 * @param message a description of the problem, its location and how to fix it
 */
public record ManagerAlarm(Id manager, String name, String message) {
  @Override
  public String toString() {
    return "manager " + name + ": " + message;
  }
}
