package dev.skep.api.value;

import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Expands placeholders in a webhook's URL, headers, and body at delivery time. Placeholders such as
 * <code>{{message}}</code> expand to event fields, and <code>{{secret:NAME}}</code> expands to the
 * content of a secret.
 */
public final class WebhookTemplate {
  /** Prefix of placeholders that refer to a secret. */
  public static final String SECRET_PREFIX = "secret:";

  private static final Pattern PLACEHOLDER = Pattern.compile("\\{\\{([^{}]*)}}");

  private WebhookTemplate() {}

  /** Returns the names of all placeholders in a template. */
  public static Stream<String> placeholders(String template) {
    return PLACEHOLDER.matcher(template).results().map(match -> match.group(1).strip());
  }

  /** Expands all placeholders in a template. Substituted values are not expanded again. */
  public static String expand(String template, UnaryOperator<String> resolver) {
    return PLACEHOLDER
        .matcher(template)
        .replaceAll(match -> Matcher.quoteReplacement(resolver.apply(match.group(1).strip())));
  }
}
