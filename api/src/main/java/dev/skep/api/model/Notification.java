package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import dev.skep.api.value.WebhookTemplate;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A webhook that delivers cluster events to an external HTTP endpoint.
 *
 * @param meta the metadata, including the name and labels
 * @param spec the event filter, destination, and request format
 * @param lastSentEvent the number of the last event that was delivered or skipped; it is updated
 *     only periodically, so a new leader may redeliver some events
 * @param problem the reason why delivery is failing, or empty if it is healthy
 */
@Withers
public record Notification(Metadata meta, Spec spec, long lastSentEvent, String problem)
    implements Resource, NotificationBuilder.With {
  public Notification {
    problem = Immutable.string(problem);
  }

  /**
   * The configuration of a notification. An empty filter list matches everything. In names and
   * reasons, {@code *} matches any sequence of characters. The URL, headers, and body are {@link
   * dev.skep.api.value.WebhookTemplate templates}.
   *
   * @param url the HTTP or HTTPS URL of the receiver
   * @param kinds the object kinds to match
   * @param names the object name patterns to match
   * @param reasons the event reason patterns to match
   * @param body the JSON request body, whose strings may contain placeholders
   * @param headers the headers to send in addition to the standard ones
   * @param signingKey the name of the secret used to sign requests, or empty if requests are not
   *     signed
   * @param ca the PEM-encoded (RFC 7468) CA certificates used to verify the receiver, or empty to
   *     use each manager's default trust store
   */
  @Withers
  public record Spec(
      String url,
      List<Kind> kinds,
      List<String> names,
      List<String> reasons,
      String body,
      Map<String, String> headers,
      String signingKey,
      String ca)
      implements NotificationSpecBuilder.With {
    public Spec {
      kinds = Immutable.list(kinds);
      names = Immutable.list(names);
      reasons = Immutable.list(reasons);
      headers = Immutable.map(headers);
      signingKey = Immutable.string(signingKey);
      ca = Immutable.string(ca);
    }

    /** Returns the names of the signing key and of the secrets in the templates. */
    public List<String> secrets() {
      Stream<String> expanded =
          Stream.concat(Stream.of(url, body), headers.values().stream())
              .flatMap(WebhookTemplate::placeholders)
              .filter(name -> name.startsWith(WebhookTemplate.SECRET_PREFIX))
              .map(name -> name.substring(WebhookTemplate.SECRET_PREFIX.length()));
      return Stream.concat(Stream.of(signingKey), expanded).filter(it -> !it.isEmpty()).toList();
    }

    /** Returns whether an event matches this notification's filters. */
    public boolean accepts(Event event) {
      return (kinds.isEmpty() || kinds.contains(event.kind()))
          && matches(names, event.name())
          && matches(reasons, event.reason());
    }

    private static boolean matches(List<String> patterns, String text) {
      return patterns.isEmpty()
          || patterns.stream().anyMatch(pattern -> Strings.matchesWildcard(pattern, text));
    }
  }
}
