package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import dev.skep.api.value.WebhookTemplate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A destination outside the cluster for alerts, events, or heartbeats.
 *
 * @param meta the metadata, including the name and labels
 * @param spec the event filter, destination, and request format
 * @param lastSentEvent the number of the last event that was delivered or skipped; it is updated
 *     only periodically, so a new leader may redeliver some events. With alerts, it is the last
 *     one-time loss that was handled.
 * @param problem the reason why delivery is failing, or empty if it is healthy
 * @param heartbeatProblem the reason why heartbeats are failing, or empty
 * @param alertState the open alerts and undelivered messages, or null if there are none
 */
@Withers
public record Notification(
    Metadata meta,
    Spec spec,
    long lastSentEvent,
    String problem,
    @SinceLevel(2) String heartbeatProblem,
    @SinceLevel(2) @Nullable AlertState alertState)
    implements Resource, NotificationBuilder.With {
  public Notification {
    problem = Immutable.string(problem);
    heartbeatProblem = Immutable.string(heartbeatProblem);
  }

  /** Creates a notification whose only status is that of its event delivery. */
  public Notification(Metadata meta, Spec spec, long lastSentEvent, String problem) {
    this(meta, spec, lastSentEvent, problem, "", null);
  }

  /**
   * The configuration of a notification. An empty filter list matches everything. In names and
   * reasons, {@code *} matches any sequence of characters. The URL, headers, and body are {@link
   * dev.skep.api.value.WebhookTemplate templates}.
   *
   * @param url the HTTP or HTTPS URL of the receiver, or empty if there is no webhook
   * @param kinds the object kinds to match
   * @param names the object name patterns to match
   * @param reasons the event reason patterns to match
   * @param body the JSON request body, whose strings may contain placeholders; empty for the
   *     default body of alerts
   * @param headers the headers to send in addition to the standard ones
   * @param signingKey the name of the secret used to sign requests, or empty if requests are not
   *     signed
   * @param ca the PEM-encoded (RFC 7468) CA certificates used to verify the receiver, or empty to
   *     use each manager's default trust store
   * @param alerts whether the destination receives alerts instead of events; always true for email
   * @param email the email destination, or null; it excludes a URL
   * @param heartbeat the heartbeat settings, or null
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
      String ca,
      @SinceLevel(2) boolean alerts,
      @SinceLevel(2) @Nullable Email email,
      @SinceLevel(2) @Nullable Heartbeat heartbeat)
      implements NotificationSpecBuilder.With {
    public Spec {
      url = Immutable.string(url);
      body = Immutable.string(body);
      kinds = Immutable.list(kinds);
      names = Immutable.list(names);
      reasons = Immutable.list(reasons);
      headers = Immutable.map(headers);
      signingKey = Immutable.string(signingKey);
      ca = Immutable.string(ca);
    }

    /** Creates the spec of a webhook that receives events. */
    public Spec(
        String url,
        List<Kind> kinds,
        List<String> names,
        List<String> reasons,
        String body,
        Map<String, String> headers,
        String signingKey,
        String ca) {
      this(url, kinds, names, reasons, body, headers, signingKey, ca, false, null, null);
    }

    /** Returns whether messages are sent. Otherwise, the notification has only a heartbeat. */
    public boolean hasDestination() {
      return !url.isEmpty() || email != null;
    }

    /**
     * Returns the names of the signing key, of the SMTP password, and of the secrets in the
     * templates.
     */
    public List<String> secrets() {
      Stream<String> expanded =
          Stream.concat(
                  Stream.of(url, body, heartbeat == null ? "" : heartbeat.url()),
                  headers.values().stream())
              .flatMap(WebhookTemplate::placeholders)
              .filter(name -> name.startsWith(WebhookTemplate.SECRET_PREFIX))
              .map(name -> name.substring(WebhookTemplate.SECRET_PREFIX.length()));
      return Stream.concat(Stream.of(signingKey, email == null ? "" : email.password()), expanded)
          .filter(it -> !it.isEmpty())
          .toList();
    }

    /** Returns whether this notification sends events, and its filters match the event. */
    public boolean accepts(Event event) {
      return !alerts
          && (reasons.contains(event.reason()) || !event.reportsHealth())
          && matches(event.kind().displayName(), event.name())
          && matches(reasons, event.reason());
    }

    /** Returns whether the filters match an object. The kind is a display name. */
    public boolean matches(String kind, String name) {
      return (kinds.isEmpty() || kinds.stream().anyMatch(it -> it.displayName().equals(kind)))
          && matches(names, name);
    }

    private static boolean matches(List<String> patterns, String text) {
      return patterns.isEmpty()
          || patterns.stream().anyMatch(pattern -> Strings.matchesWildcard(pattern, text));
    }
  }

  /**
   * An SMTP server and the recipients of alerts. The connection always uses TLS.
   *
   * @param username the name for authentication, or empty if the server requires none
   * @param password the name of the secret with the password, or empty if there is no username
   * @param from the sender's address
   * @param to the recipients' addresses
   */
  @SinceLevel(2)
  @Withers
  public record Email(
      String host,
      int port,
      Tls tls,
      String username,
      String password,
      String from,
      List<String> to)
      implements NotificationEmailBuilder.With {
    public Email {
      username = Immutable.string(username);
      password = Immutable.string(password);
      to = Immutable.list(to);
    }

    /** The point at which a connection starts to use TLS (RFC 8314, section 3.3). */
    public enum Tls {
      /** After the server's greeting. */
      STARTTLS,
      /** Immediately. */
      IMPLICIT;

      /** Returns the standard port for mail submission in this mode. */
      public int defaultPort() {
        return this == IMPLICIT ? 465 : 587;
      }
    }
  }

  /**
   * A URL that the leader requests periodically while it has a quorum.
   *
   * @param url the HTTP or HTTPS URL, which may contain secret placeholders
   * @param ca the PEM-encoded CA certificates that verify the URL's server, or empty to use each
   *     manager's default trust store
   */
  @SinceLevel(2)
  public record Heartbeat(String url, Duration interval, String ca) {
    public Heartbeat {
      ca = Immutable.string(ca);
    }
  }
}
