package dev.skep.api.access;

import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.IdentityProvider.Rule;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The claims of an ID token, and how the rules of an {@link IdentityProvider} match them.
 *
 * @param values the values of each claim as text; the name of a nested claim is its path with dots
 */
public record Claims(Map<String, List<String>> values) {
  private static final String SUBJECT = "sub";
  private static final String AUDIENCE = "aud";
  private static final String EMAIL = "email";

  /** The claims with which GitHub Actions and GitLab identify a repository. */
  private static final List<String> PIPELINE_CLAIMS =
      List.of("repository", "repository_id", "project_path", "project_id", SUBJECT);

  /**
   * The triggers of a pipeline that need write access to its repository, on GitHub Actions and
   * GitLab. A fork can cause others, such as a pull request, so a rule must name those.
   */
  private static final Map<String, List<String>> TRUSTED_TRIGGERS =
      Map.of(
          "event_name", List.of("push", "release", "schedule", "workflow_dispatch"),
          "pipeline_source", List.of("push", "web", "schedule", "api", "trigger"));

  /** The standard claims that unrelated users share, or that users choose themselves. */
  private static final Set<String> SHARED_CLAIMS =
      Set.of(
          ("iss aud azp typ acr amr ver scope email_verified phone_number phone_number_verified"
                  + " name given_name family_name middle_name nickname preferred_username profile"
                  + " picture website gender birthdate zoneinfo locale address")
              .split(" "));

  /** The largest services at which anyone can get an address. */
  private static final Pattern PUBLIC_MAIL =
      Pattern.compile(
          "(gmail|googlemail|outlook|hotmail|live|msn|yahoo|aol|icloud|me|gmx|web|mail|t-online|pm"
              + "|proton|protonmail|tuta|tutanota|fastmail|zoho|yandex|qq|163|126)"
              + "(\\.com?)?\\.[a-z]+");

  private static final int MAX_USER_LENGTH = 200;

  /** Drops an e-mail address that the provider has not verified, because it proves nothing. */
  public Claims {
    Map<String, List<String>> usable = new TreeMap<>(values);
    if (!usable.getOrDefault("email_verified", List.of()).equals(List.of("true"))) {
      usable.remove(EMAIL);
    }
    values = Immutable.map(usable);
  }

  /**
   * A rule that an identity matches.
   *
   * @param claims the value with which each condition is met
   */
  public record Match(Rule rule, Map<String, String> claims) {}

  /** Returns the {@code sub} claim, or an empty string if there is none. */
  public String subject() {
    return first(SUBJECT).orElse("");
  }

  private Optional<String> first(String claim) {
    return values.getOrDefault(claim, List.of()).stream().findFirst();
  }

  /** Returns the name for events. A name that a person chose cannot look like an address. */
  public String user(boolean pipeline) {
    return Strings.storedLine(
        first(EMAIL)
            .or(() -> first("preferred_username").filter(name -> name.matches("[\\w.-]{1,64}")))
            .filter(_ -> !pipeline)
            .orElse(subject()),
        MAX_USER_LENGTH);
  }

  /** Returns the first matching rule among those for pipelines, or among those for people. */
  public Optional<Match> match(IdentityProvider.Spec provider, boolean pipeline) {
    return provider.rules().stream()
        .filter(rule -> rule.appliesToPipelines() == pipeline)
        .flatMap(rule -> meet(rule, values).map(met -> new Match(rule, met)).stream())
        .findFirst();
  }

  /** Returns whether the claims of an earlier {@link Match} meet all conditions of a rule. */
  static boolean meetRule(Map<String, String> claims, Rule rule) {
    Map<String, List<String>> values = new HashMap<>();
    claims.forEach((name, value) -> values.put(name, List.of(value)));
    return meet(rule, values).isPresent();
  }

  private static Optional<Map<String, String>> meet(Rule rule, Map<String, List<String>> values) {
    Map<String, String> met = new TreeMap<>();
    Map<String, List<String>> conditions = new TreeMap<>(rule.claims());
    if (rule.appliesToPipelines()) {
      if (!values.getOrDefault(AUDIENCE, List.of()).contains(rule.audience())) {
        return Optional.empty();
      }
      met.put(AUDIENCE, rule.audience());
      TRUSTED_TRIGGERS.entrySet().stream()
          .filter(it -> values.containsKey(it.getKey()))
          .forEach(it -> conditions.putIfAbsent(it.getKey(), it.getValue()));
    }
    for (Map.Entry<String, List<String>> condition : conditions.entrySet()) {
      String claim = condition.getKey();
      Optional<String> value =
          values.getOrDefault(claim, List.of()).stream()
              .filter(it -> condition.getValue().stream().anyMatch(p -> matches(claim, p, it)))
              .findFirst();
      if (value.isEmpty()) {
        return Optional.empty();
      }
      met.put(claim, value.get());
    }
    return Optional.of(met);
  }

  private static boolean matches(String claim, String pattern, String value) {
    return claim.equals(EMAIL)
        ? Strings.matchesWildcard(lowerAscii(pattern), lowerAscii(value))
        : Strings.matchesWildcard(pattern, value);
  }

  /** Unicode's case mapping would turn some other characters into ASCII letters. */
  private static String lowerAscii(String text) {
    StringBuilder lower = new StringBuilder();
    text.chars().forEach(c -> lower.append((char) (c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c)));
    return lower.toString();
  }

  /** Lists the subject and the claims that the rules test, to explain why none has matched. */
  public String describe(IdentityProvider.Spec provider, boolean pipeline) {
    return Stream.concat(
            pipeline
                ? Stream.concat(
                    Stream.of(SUBJECT, AUDIENCE),
                    TRUSTED_TRIGGERS.keySet().stream().filter(values::containsKey))
                : Stream.of(SUBJECT),
            provider.rules().stream()
                .filter(rule -> rule.appliesToPipelines() == pipeline)
                .flatMap(rule -> rule.claims().keySet().stream().sorted()))
        .distinct()
        .map(claim ->
            values.containsKey(claim)
                ? claim
                    + "="
                    + Strings.storedLine(String.join(",", values.get(claim)), 200)
                    + (pipeline && isUntrustedTrigger(claim)
                        ? ", which matches only a rule that names it"
                        : "")
                : "no " + (claim.equals(EMAIL) ? "verified email" : claim))
        .collect(Collectors.joining("; "));
  }

  private boolean isUntrustedTrigger(String claim) {
    List<String> trusted = TRUSTED_TRIGGERS.get(claim);
    return trusted != null && !trusted.containsAll(values.getOrDefault(claim, List.of()));
  }

  /**
   * Returns why outsiders could match a rule, or empty if one of its claims identifies the users.
   * The check is the same for all providers, because skep cannot know who can register at one.
   */
  public static Optional<String> findProblem(Rule rule) {
    boolean restricted =
        rule.claims().entrySet().stream()
            .filter(it ->
                rule.appliesToPipelines()
                    ? PIPELINE_CLAIMS.contains(it.getKey())
                    : !SHARED_CLAIMS.contains(it.getKey().split("\\.", 2)[0]))
            .anyMatch(it -> it.getValue().stream().allMatch(p -> identifies(it.getKey(), p)));
    if (restricted) {
      return Optional.empty();
    }
    return Optional.of(
        rule.appliesToPipelines()
            ? "rule %s can match the pipelines of any repository; set one of these claims without '*': %s"
                .formatted(rule.name(), String.join(", ", PIPELINE_CLAIMS))
            : "rule %s can match any account at the provider; require a claim such as groups or sub without '*', or an email at your own domain, such as '*@example.com'"
                .formatted(rule.name()));
  }

  private static boolean identifies(String claim, String pattern) {
    String domain = lowerAscii(pattern.substring(pattern.lastIndexOf('@') + 1));
    return !pattern.contains("*")
        || (claim.equals(EMAIL) && !domain.contains("*") && !PUBLIC_MAIL.matcher(domain).matches());
  }
}
