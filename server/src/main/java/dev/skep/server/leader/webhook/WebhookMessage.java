package dev.skep.server.leader.webhook;

import dev.skep.api.Bytes;
import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.Event;
import dev.skep.api.model.Notification;
import dev.skep.api.value.WebhookTemplate;
import dev.skep.api.value.WebhookUrl;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.cluster.store.SecretText;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The HTTP request to send for an event, an alert, or a heartbeat. Any part of it may contain
 * secrets, so it must never be logged.
 *
 * @param receiver a description of the destination that is safe to show to users
 * @param body the body of a POST request, or empty for a GET request
 * @param ca the CA certificates used to verify the receiver; empty to use {@link
 *     TrustedCertificateAuthorities}
 */
record WebhookMessage(
    String receiver, URI url, Map<String, String> headers, String body, String ca) {
  private static final String ALGORITHM = "HmacSHA256";

  /**
   * Matches a URL's scheme, host and port if they contain no secret placeholder and no credentials.
   */
  private static final Pattern PUBLIC_ORIGIN = Pattern.compile("https?://[^/?#{@]+(?=[/?#]|$)");

  /**
   * Builds the message by expanding the notification's placeholders, and signs it.
   *
   * @param secrets returns the content of a secret by name
   * @throws IllegalStateException if the result is not a valid message; the exception message
   *     contains no secret values
   */
  static WebhookMessage of(
      Notification.Spec spec, Event event, Function<String, Bytes> secrets, Instant now) {
    String body = expandBody(spec.body(), event.templateFields(), secrets);
    return post(spec, Map.of("Skep-Event", String.valueOf(event.number())), body, secrets, now);
  }

  /** Builds the message for an alert. It fails like the message for an event. */
  static WebhookMessage of(
      Notification.Spec spec, AlertMessage alert, Function<String, Bytes> secrets, Instant now) {
    String body =
        spec.body().isEmpty()
            ? defaultBody(alert)
            : expandBody(spec.body(), alert.templateFields(), secrets);
    return post(spec, Map.of(), body, secrets, now);
  }

  /** Builds the request for a heartbeat. It fails like the message for an event. */
  static WebhookMessage of(Notification.Heartbeat heartbeat, Function<String, Bytes> secrets) {
    return new WebhookMessage(
        receiver(heartbeat.url()),
        url(heartbeat.url(), heartbeat.ca(), secrets),
        Map.of("User-Agent", "skep", "Cache-Control", "no-cache"),
        "",
        heartbeat.ca());
  }

  private static String defaultBody(AlertMessage alert) {
    Map<String, Tree> fields = new TreeMap<>();
    alert.templateFields().forEach((name, value) -> fields.put(name, Tree.of(value)));
    fields.put(
        "objects",
        Tree.of(
            alert.objects().stream()
                .<Tree>map(it ->
                    Tree.ofStringMap(
                        Map.of("kind", it.kind(), "name", it.name(), "reason", it.reason())))
                .toList()));
    return JsonWriter.compact(Tree.of(fields));
  }

  private static String expandBody(
      String template, Map<String, String> fields, Function<String, Bytes> secrets) {
    return WebhookTemplate.expand(
        template,
        name -> escapeJson(fields.containsKey(name) ? fields.get(name) : secret(name, secrets)));
  }

  private static WebhookMessage post(
      Notification.Spec spec,
      Map<String, String> reservedHeaders,
      String body,
      Function<String, Bytes> secrets,
      Instant now) {
    Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    headers.put("Content-Type", "application/json");
    headers.put("User-Agent", "skep");
    spec.headers().forEach((name, value) -> headers.put(name, header(name, value, secrets)));
    headers.putAll(reservedHeaders);
    if (!spec.signingKey().isEmpty()) {
      String timestamp = String.valueOf(now.getEpochSecond());
      headers.put("Skep-Timestamp", timestamp);
      headers.put(
          "Skep-Signature",
          "sha256=" + signature(secrets.apply(spec.signingKey()), timestamp + "." + body));
    }
    return new WebhookMessage(
        receiver(spec.url()), url(spec.url(), spec.ca(), secrets), headers, body, spec.ca());
  }

  private static String receiver(String url) {
    Matcher origin = PUBLIC_ORIGIN.matcher(url);
    return origin.lookingAt() ? origin.group() : "the receiver";
  }

  private static String escapeJson(String text) {
    String quoted = JsonWriter.compact(Tree.of(text));
    return quoted.substring(1, quoted.length() - 1);
  }

  private static String secret(String placeholder, Function<String, Bytes> secrets) {
    String name = placeholder.substring(WebhookTemplate.SECRET_PREFIX.length());
    return SecretText.of(secrets.apply(name))
        .orElseThrow(() -> new IllegalStateException(SecretText.describeInvalid(name)));
  }

  private static String header(String name, String value, Function<String, Bytes> secrets) {
    String expanded = WebhookTemplate.expand(value, placeholder -> secret(placeholder, secrets));
    if (expanded.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalStateException(
          "header " + name + " would contain a line break or another control character");
    }
    return expanded;
  }

  private static URI url(String template, String ca, Function<String, Bytes> secrets) {
    String url = WebhookTemplate.expand(template, placeholder -> secret(placeholder, secrets));
    String problem = WebhookUrl.validate(url);
    if (!problem.isEmpty()) {
      throw new IllegalStateException("after secret substitution, the URL " + problem);
    }
    URI address = URI.create(url);
    if (!ca.isEmpty() && !"https".equalsIgnoreCase(address.getScheme())) {
      throw new IllegalStateException(
          "after secret substitution, the URL does not start with https://, which"
              + " is required when 'ca' is set");
    }
    return address;
  }

  private static String signature(Bytes secret, String text) {
    // Whitespace is stripped only from text keys. A binary key may end in such bytes by chance,
    // and they are part of the key.
    byte[] key = SecretText.of(secret).map(Bytes::utf8).orElse(secret).toArray();
    if (key.length == 0) {
      throw new IllegalStateException("the secret that holds the signing key is empty");
    }
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(key, ALGORITHM));
      return HexFormat.of().formatHex(mac.doFinal(text.getBytes(StandardCharsets.UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new AssertionError("algorithm not available in this Java runtime: " + ALGORITHM, e);
    }
  }

  @Override
  public String toString() {
    return "webhook message to " + receiver;
  }
}
