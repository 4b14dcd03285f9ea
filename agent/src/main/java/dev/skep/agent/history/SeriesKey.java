package dev.skep.agent.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.UUID;

/**
 * Identifies a series, which has three values. A usage series has cores, memory bytes and disk
 * bytes. A traffic series has requests, errors and milliseconds of response time, each per second.
 *
 * @param subject the name of a service, a slash followed by the name of a route, or empty for the
 *     node
 */
record SeriesKey(boolean isTraffic, String subject) {
  static final int VALUES = 3;

  /** Returns the key for the usage of a service, or of the node if the name is empty. */
  static SeriesKey usage(String service) {
    return new SeriesKey(false, service);
  }

  /** Returns the key for the traffic of a service, or of the node if the name is empty. */
  static SeriesKey traffic(String service) {
    return new SeriesKey(true, service);
  }

  static SeriesKey route(String name) {
    return new SeriesKey(true, "/" + name);
  }

  /** Returns the stored form. A digest keeps deployers from choosing a name that collides. */
  long id() {
    byte[] name = ((isTraffic ? "traffic " : "usage ") + subject).getBytes(UTF_8);
    return UUID.nameUUIDFromBytes(name).getMostSignificantBits();
  }
}
