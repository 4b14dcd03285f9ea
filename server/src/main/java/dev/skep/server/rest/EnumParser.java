package dev.skep.server.rest;

import dev.skep.api.model.Node;
import java.util.Locale;

/**
 * Parses request values into enum constants of the model. Unknown values produce Docker Swarm's
 * error messages.
 */
final class EnumParser {
  private EnumParser() {}

  /** Parses a node availability. An empty string means active, which is Docker Swarm's default. */
  static Node.Availability parseAvailability(String value) {
    if (value.isEmpty()) {
      return Node.Availability.ACTIVE;
    }
    try {
      return Node.Availability.valueOf(value.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid(
          "invalid Availability: \"" + value + "\"; must be active, pause or drain");
    }
  }

  static Node.Role parseRole(String value) {
    try {
      return Node.Role.valueOf(value.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid("unknown role " + value + ": must be worker or manager");
    }
  }
}
