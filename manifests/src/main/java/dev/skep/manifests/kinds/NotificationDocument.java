package dev.skep.manifests.kinds;

import dev.skep.api.Id;
import dev.skep.api.intent.DesiredNotification;
import dev.skep.api.model.Event;
import dev.skep.api.model.Notification;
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
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads Notification documents. Referenced secrets are not checked until a notification is sent.
 */
final class NotificationDocument {
  /** Names of the event fields that templates can use as placeholders. */
  private static final Set<String> EVENT_FIELDS =
      new TreeSet<>(Event.of("", Kind.SET, new Id(0, 0), "", "", "").templateFields().keySet());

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
    String url = spec.text("url");
    if (WebhookTemplate.placeholders(url).findAny().isEmpty()
        && !WebhookUrl.validate(url).isEmpty()) {
      spec.reject("url", "'url' " + WebhookUrl.validate(url));
    }
    String body = JsonWriter.compact(spec.mapping().get("body").orElse(DEFAULT_BODY));
    if (body.length() > MAX_BODY_LENGTH) {
      spec.reject("body", "'body' is longer than " + MAX_BODY_LENGTH + " characters of JSON");
    }
    spec.pairs("headers").forEach(this::checkHeader);
    checkPlaceholders("url", url, Set.of());
    checkPlaceholders("body", body, EVENT_FIELDS);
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
        ca(url));
  }

  private String ca(String url) {
    String ca = spec.text("ca");
    if (!ca.isEmpty() && url.startsWith("http://")) {
      spec.reject("ca", "'ca' requires HTTPS; use a 'url' that starts with https://");
    }
    checkCa(spec);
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
    checkPlaceholders("headers", value, Set.of());
  }

  private void checkPlaceholders(String key, String text, Set<String> known) {
    List<String> unknown =
        WebhookTemplate.placeholders(text)
            .filter(placeholder ->
                !placeholder.startsWith(WebhookTemplate.SECRET_PREFIX)
                    && !known.contains(placeholder))
            .toList();
    if (!unknown.isEmpty()) {
      spec.reject(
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
