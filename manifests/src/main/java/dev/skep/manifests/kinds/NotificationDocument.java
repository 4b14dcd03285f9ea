package dev.skep.manifests.kinds;

import dev.skep.api.Id;
import dev.skep.api.intent.DesiredNotification;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Notification.Email.Tls;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import dev.skep.api.value.WebhookTemplate;
import dev.skep.api.value.WebhookUrl;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Fields;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads Notification documents. Referenced secrets are not checked until a notification is sent.
 */
final class NotificationDocument {
  /** Names of the event fields that templates can use as placeholders. */
  private static final Set<String> EVENT_FIELDS =
      new TreeSet<>(
          Event.of("", Kind.SET, new Id(0, 0), "", EventReason.SET_APPLIED, "")
              .templateFields()
              .keySet());

  private static final Set<String> ALERT_FIELDS =
      new TreeSet<>(AlertMessage.test("", Instant.EPOCH).templateFields().keySet());

  /** The kinds of objects that can be degraded. */
  private static final List<String> ALERT_KINDS =
      Stream.concat(
              Stream.of(Kind.CLUSTER, Kind.SERVICE, Kind.VOLUME),
              ManifestKind.all().filter(ManifestKind::hasHealth).map(ManifestKind::storedKind))
          .map(Kind::argumentName)
          .distinct()
          .sorted()
          .toList();

  private static final Duration DEFAULT_INTERVAL = Duration.ofMinutes(1);

  /** Minimum time between heartbeats, each of which needs a round trip to the other managers. */
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(5);

  private static final Duration MAX_INTERVAL = Duration.ofHours(24);

  private static final Tree DEFAULT_BODY =
      Tree.of(
          EVENT_FIELDS.stream()
              .collect(Collectors.toMap(Function.identity(), name -> Tree.of("{{" + name + "}}"))));

  /** Maximum length of the body in characters, well above what chat and paging services accept. */
  private static final int MAX_BODY_LENGTH = 16 * 1024;

  /**
   * Matches a valid HTTP header: the name is a token and the value is a single line (RFC 9110,
   * sections 5.1 and 5.5).
   */
  private static final Pattern HEADER = Pattern.compile("[A-Za-z0-9!#$%&'*+.^_`|~-]+: \\P{Cntrl}*");

  /** Matches reserved headers, which are derived from the request or identify the sender. */
  private static final Pattern RESERVED_HEADER =
      Pattern.compile(
          "(?i)host|content-length|transfer-encoding|connection|upgrade|expect|te|trailer|skep-.*");

  private final Fields spec;

  private NotificationDocument(Fields spec) {
    this.spec = spec;
  }

  static DesiredNotification read(Document document) {
    ObjectDocuments.checkName(document, NameRules.validateObjectName(document.name()));
    return new DesiredNotification(
        document.name(), document.labels(), new NotificationDocument(document.spec()).read());
  }

  private Notification.Spec read() {
    String url = url(spec);
    boolean alerts = spec.flag("alerts").orElse(has("email"));
    checkCombination(alerts);
    String body =
        spec.mapping()
            .get("body")
            .map(JsonWriter::compact)
            .orElse(alerts || url.isEmpty() ? "" : JsonWriter.compact(DEFAULT_BODY));
    if (body.length() > MAX_BODY_LENGTH) {
      spec.reject("body", "'body' is longer than " + MAX_BODY_LENGTH + " characters of JSON");
    }
    spec.pairs("headers").forEach(this::checkHeader);
    checkPlaceholders(spec, "body", body, alerts ? ALERT_FIELDS : EVENT_FIELDS);
    return new Notification.Spec(
        url,
        spec.texts("kinds").stream()
            .map(kindName -> Kind.valueOf(kindName.toUpperCase(Locale.ROOT).replace('-', '_')))
            .toList(),
        spec.texts("names"),
        spec.texts("reasons"),
        body,
        spec.pairs("headers"),
        spec.text("signingKey"),
        ca(spec),
        alerts,
        spec.inner("email").map(NotificationDocument::email).orElse(null),
        spec.inner("heartbeat").map(NotificationDocument::heartbeat).orElse(null));
  }

  private boolean has(String key) {
    return spec.mapping().get(key).isPresent();
  }

  /** Rejects the keys that would have no effect. */
  private void checkCombination(boolean alerts) {
    if (has("email")) {
      rejectAny(
          "applies to webhooks and cannot be combined with 'email'; use a separate notification",
          "url",
          "headers",
          "body",
          "signingKey");
      if (!alerts) {
        spec.reject("alerts", "'email' can send only alerts; remove 'alerts: false'");
      }
    } else if (!has("url") && (alerts || !has("heartbeat"))) {
      spec.reject("url", "the notification has no destination; set 'url' or 'email'");
    } else if (!has("url")) {
      rejectAny(
          "does not apply to the heartbeat; remove it, or set 'url'",
          "kinds",
          "names",
          "reasons",
          "headers",
          "body",
          "signingKey",
          "ca");
    }
    if (alerts) {
      rejectAny(
          "selects events and cannot be combined with alerts; use a separate notification",
          "reasons");
      if (!ALERT_KINDS.containsAll(spec.texts("kinds"))) {
        spec.reject(
            "kinds",
            "'kinds' lists a kind that has no alerts; use " + String.join(", ", ALERT_KINDS));
      }
    }
  }

  private void rejectAny(String problem, String... keys) {
    Stream.of(keys).filter(this::has).forEach(key -> spec.reject(key, "'" + key + "' " + problem));
  }

  private static Notification.Email email(Fields fields) {
    int port = fields.count("port", 65_535, 0);
    String mode = fields.text("tls", port == Tls.IMPLICIT.defaultPort() ? "implicit" : "starttls");
    Tls tls = Tls.valueOf(mode.toUpperCase(Locale.ROOT));
    if (fields.text("username").isEmpty() != fields.text("password").isEmpty()) {
      fields.reject("username", "specify both 'username' and 'password', or neither");
    } else if (WebhookTemplate.placeholders(fields.text("username")).findAny().isPresent()) {
      fields.reject("username", "'username' cannot contain placeholders; specify the name itself");
    }
    return new Notification.Email(
        fields.text("host"),
        port == 0 ? tls.defaultPort() : port,
        tls,
        fields.text("username"),
        fields.text("password"),
        fields.text("from"),
        fields.texts("to"));
  }

  private static Notification.Heartbeat heartbeat(Fields fields) {
    Duration interval = fields.duration("interval").orElse(DEFAULT_INTERVAL);
    if (interval.compareTo(MIN_INTERVAL) < 0 || interval.compareTo(MAX_INTERVAL) > 0) {
      fields.reject(
          "interval",
          "'interval' must be between %ds and %dh"
              .formatted(MIN_INTERVAL.toSeconds(), MAX_INTERVAL.toHours()));
    }
    return new Notification.Heartbeat(url(fields), interval, ca(fields));
  }

  private static String url(Fields fields) {
    String url = fields.text("url");
    if (!url.isEmpty()
        && WebhookTemplate.placeholders(url).findAny().isEmpty()
        && !WebhookUrl.validate(url).isEmpty()) {
      fields.reject("url", "'url' " + WebhookUrl.validate(url));
    }
    checkPlaceholders(fields, "url", url, Set.of());
    return url;
  }

  private static String ca(Fields fields) {
    String ca = fields.text("ca");
    if (!ca.isEmpty() && fields.text("url").startsWith("http://")) {
      fields.reject("ca", "'ca' requires HTTPS; use a 'url' that starts with https://");
    }
    checkCa(fields);
    return ca;
  }

  /**
   * Checks that a string is a valid PEM certificate bundle. Returns the error, or an empty string
   * if it is valid.
   */
  static String validateCertificates(String text) {
    if (text.contains("PRIVATE KEY-----")) {
      return "contains a private key; remove the key and provide only the certificate";
    } else if (!text.contains("-----BEGIN CERTIFICATE-----")) {
      return "does not contain a certificate; provide PEM text that starts with -----BEGIN"
          + " CERTIFICATE-----";
    }
    try {
      InputStream bytes = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
      int ignored = CertificateFactory.getInstance("X.509").generateCertificates(bytes).size();
      return "";
    } catch (CertificateException e) {
      return "contains a certificate that cannot be parsed; check that it is complete";
    }
  }

  private void checkHeader(String name, String value) {
    if (!HEADER.matcher(name + ": " + value).matches()) {
      spec.reject("headers", "header '" + name + "' has an invalid name or value");
    } else if (RESERVED_HEADER.matcher(name).matches()) {
      spec.reject("headers", "header '" + name + "' is reserved by skep; remove it");
    }
    checkPlaceholders(spec, "headers", value, Set.of());
  }

  private static void checkPlaceholders(Fields fields, String key, String text, Set<String> known) {
    List<String> unknown =
        WebhookTemplate.placeholders(text)
            .filter(placeholder ->
                !placeholder.startsWith(WebhookTemplate.SECRET_PREFIX)
                    && !known.contains(placeholder))
            .toList();
    if (!unknown.isEmpty()) {
      fields.reject(
          key,
          "'%s': unknown placeholder {{%s}}; available placeholders: %s"
              .formatted(
                  key,
                  unknown.getFirst(),
                  String.join(", ", known) + (known.isEmpty() ? "" : " and ") + "secret:NAME"));
    }
  }

  /** Reports an error if the optional {@code ca} key does not contain valid certificates. */
  static void checkCa(Fields fields) {
    String problem = fields.text("ca").isEmpty() ? "" : validateCertificates(fields.text("ca"));
    if (!problem.isEmpty()) {
      fields.reject("ca", "'ca' " + problem);
    }
  }
}
