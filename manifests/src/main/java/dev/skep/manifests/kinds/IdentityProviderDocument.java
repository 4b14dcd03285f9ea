package dev.skep.manifests.kinds;

import dev.skep.api.access.Claims;
import dev.skep.api.intent.DesiredIdentityProvider;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.manifests.tree.Fields;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads IdentityProvider documents. The manager checks the issuer's discovery document. */
final class IdentityProviderDocument {
  private static final List<String> DEFAULT_SCOPES = List.of("email", "profile");

  /** Each renewal is a request to the provider, and a write to the Raft log. */
  private static final Duration MIN_RENEW_INTERVAL = Duration.ofSeconds(5);

  /** Maximum size of the spec in characters of JSON. Each request of a session checks a rule. */
  private static final int MAX_SPEC_LENGTH = 128 * 1024;

  private IdentityProviderDocument() {}

  static DesiredIdentityProvider read(Document document) {
    ObjectDocuments.checkName(document, NameRules.validateObjectName(document.name()));
    Fields spec = document.spec();
    if (JsonWriter.compact(spec.mapping()).length() > MAX_SPEC_LENGTH) {
      document.reject("'spec' is longer than " + MAX_SPEC_LENGTH + " characters of JSON");
    }
    NotificationDocument.checkCa(spec);
    String client = spec.text("clientId");
    Stream.of("clientSecret", "scopes", "renewInterval")
        .filter(key -> client.isEmpty() && spec.mapping().get(key).isPresent())
        .forEach(key -> spec.reject(key, "'%s' requires 'clientId'; remove it".formatted(key)));
    Duration max = IdentityProvider.Spec.MAX_RENEW_INTERVAL;
    Duration interval = spec.duration("renewInterval").orElse(max);
    if (interval.compareTo(MIN_RENEW_INTERVAL) < 0 || interval.compareTo(max) > 0) {
      spec.reject("renewInterval", "'renewInterval' must be between 5s and 5m");
    }
    Set<String> names = new HashSet<>();
    return new DesiredIdentityProvider(
        document.name(),
        document.labels(),
        new IdentityProvider.Spec(
            spec.text("issuer"),
            client,
            spec.text("clientSecret"),
            spec.mapping().get("scopes").isPresent() ? spec.texts("scopes") : DEFAULT_SCOPES,
            spec.text("ca"),
            interval,
            spec.mappings("rules").stream().map(rule -> rule(rule, client, names)).toList()));
  }

  private static IdentityProvider.Rule rule(Fields fields, String client, Set<String> names) {
    Map<String, List<String>> claims = new TreeMap<>();
    fields
        .mapping()
        .at("claims")
        .fields()
        .forEach((name, value) ->
            claims.put(name, value.items().isEmpty() ? List.of(value.text()) : value.strings()));
    IdentityProvider.Rule rule =
        new IdentityProvider.Rule(
            fields.text("name"),
            fields.text("audience"),
            claims,
            AccessFields.read(fields, ""),
            fields.isSet("createTokens"));
    if (!names.add(rule.name())) {
      fields.reject("name", "another rule is named " + rule.name() + "; choose another name");
    }
    if (rule.appliesToPipelines() && rule.audience().equals(client)) {
      fields.reject(
          "audience",
          "'audience' must differ from 'clientId'; for a rule that applies to people, remove it");
    } else if (rule.appliesToPipelines() && claims.containsKey("aud")) {
      fields.reject("claims", "'audience' sets the claim aud; remove it from 'claims'");
    } else if (!rule.appliesToPipelines() && client.isEmpty()) {
      fields.reject(
          "name",
          "rule %s needs 'audience' for pipelines, or the provider needs 'clientId' for people"
              .formatted(rule.name()));
    } else {
      Claims.findProblem(rule).ifPresent(problem -> fields.reject("claims", problem));
    }
    if (rule.createTokens() && !rule.access().isAdmin()) {
      fields.reject("createTokens", "'createTokens' requires the admin role; remove it");
    }
    return rule;
  }
}
