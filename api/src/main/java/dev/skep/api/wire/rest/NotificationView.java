package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.Map;

/**
 * The API representation of a notification and its delivery status. Secrets appear only by name.
 *
 * @param id the notification ID
 * @param name the notification name
 * @param labels the notification's labels
 * @param spec the {@code spec} of the notification's manifest; the URLs, header values, body, SMTP
 *     login and recipients are hidden unless the client is an administrator
 * @param problem the reason why delivery is failing, or empty if it is healthy
 * @param heartbeatProblem the reason why heartbeats are failing, or empty
 * @param version the revision of the last update
 * @param createdAt the commit time of the notification's creation
 * @param updatedAt the commit time of the last update
 */
public record NotificationView(
    String id,
    String name,
    Map<String, String> labels,
    Tree spec,
    String problem,
    String heartbeatProblem,
    long version,
    Instant createdAt,
    Instant updatedAt) {
  public NotificationView {
    labels = WireDefaults.map(labels);
    heartbeatProblem = Immutable.string(heartbeatProblem);
  }
}
