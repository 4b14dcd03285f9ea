package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * The API representation of a webhook notification and its delivery status. Secrets appear only by
 * name.
 *
 * @param id the notification ID
 * @param name the notification name
 * @param labels the notification's labels
 * @param url the webhook URL, with placeholders unexpanded
 * @param kinds the object kinds to match; empty matches all
 * @param names the object names to match; empty matches all
 * @param reasons the event reasons to match; empty matches all
 * @param body the request body template
 * @param headers the request header templates
 * @param signingKey the name of the secret used to sign requests, or empty if requests are not
 *     signed
 * @param ca the PEM-encoded CA certificates used to verify the receiver, or empty to use each
 *     manager's default trust store
 * @param problem the reason why delivery is failing, or empty if it is healthy
 * @param version the revision of the last update
 * @param createdAt the commit time of the notification's creation
 * @param updatedAt the commit time of the last update
 */
public record NotificationView(
    String id,
    String name,
    Map<String, String> labels,
    String url,
    List<String> kinds,
    List<String> names,
    List<String> reasons,
    Tree body,
    Map<String, String> headers,
    String signingKey,
    String ca,
    String problem,
    long version,
    Instant createdAt,
    Instant updatedAt) {
  public NotificationView {
    labels = WireDefaults.map(labels);
    kinds = Immutable.list(kinds);
    names = Immutable.list(names);
    reasons = Immutable.list(reasons);
    headers = WireDefaults.map(headers);
  }
}
