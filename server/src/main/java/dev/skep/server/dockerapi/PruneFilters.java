package dev.skep.server.dockerapi;

import dev.skep.api.wire.docker.ListFilters;
import dev.skep.manifests.values.GoDuration;
import dev.skep.manifests.values.InvalidValueException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.Map;
import java.util.Set;

/**
 * The filters of a prune request.
 *
 * @param until the latest creation time of an object to remove
 */
record PruneFilters(ListFilters filters, Instant until) {
  static final Set<String> KEYS = Set.of("label", "label!", "until");

  /**
   * Parses the filters.
   *
   * @throws DockerException if {@code until} is repeated, or is not a duration, Unix time or date
   */
  static PruneFilters of(ListFilters filters, Instant now) {
    if (filters.values("until").size() > 1) {
      throw DockerException.invalid("more than one until filter specified");
    }
    return new PruneFilters(
        filters,
        filters.values("until").stream()
            .findFirst()
            .map(text -> parseTime(text, now))
            .orElse(Instant.MAX));
  }

  /** Returns whether an object is selected. As in Docker, exclusion requires all negated labels. */
  boolean matches(Map<String, String> labels, Instant created) {
    return !created.isAfter(until)
        && filters.matchesLabels("label", labels)
        && !(filters.has("label!") && filters.matchesLabels("label!", labels));
  }

  private static Instant parseTime(String text, Instant now) {
    try {
      if (text.matches("[0-9.]+")) {
        return MergedEvents.parseTime(text).orElseThrow();
      }
      if (!text.matches("\\d{4}-.*")) {
        return now.minus(GoDuration.parse(text));
      }
      if (text.matches(".*T.*[-+Z].*")) {
        return OffsetDateTime.parse(text).toInstant();
      }
      LocalDateTime local =
          text.contains("T") ? LocalDateTime.parse(text) : LocalDate.parse(text).atStartOfDay();
      return local.atZone(ZoneId.systemDefault()).toInstant();
    } catch (InvalidValueException | DateTimeException e) {
      throw DockerException.invalid(
          "invalid until filter '"
              + text
              + "': use a duration such as 24h, a date such as 2026-01-31, or a Unix time");
    }
  }
}
