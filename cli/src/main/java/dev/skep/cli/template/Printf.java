package dev.skep.cli.template;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Implements Go's {@code printf} for the verbs that apply to strings and numbers. */
final class Printf {
  /**
   * Matches a verb with its flags, width and precision, which Java's formatter interprets in the
   * same way as Go.
   */
  private static final Pattern VERB = Pattern.compile("%([-+# 0]*\\d{0,4}(?:\\.\\d{1,4})?)(.)");

  private Printf() {}

  static String format(String format, List<Tree> arguments) {
    StringBuilder out = new StringBuilder();
    Matcher verbs = VERB.matcher(format);
    int next = 0;
    while (verbs.find()) {
      char verb = verbs.group(2).charAt(0);
      String text =
          verb == '%'
              ? "%"
              : next < arguments.size()
                  ? formatArgument(verbs.group(1), verb, arguments.get(next++))
                  : "%!" + verb + "(MISSING)";
      verbs.appendReplacement(out, Matcher.quoteReplacement(text));
    }
    return verbs.appendTail(out).toString();
  }

  private static String formatArgument(String flags, char verb, Tree value) {
    try {
      return switch (verb) {
        case 'v', 's', 't' -> formatString(flags, GoValues.format(value));
        case 'q' -> formatString(flags, JsonWriter.compact(Tree.of(GoValues.format(value))));
        case 'd', 'x', 'X', 'o' -> String.format(Locale.ROOT, "%" + flags + verb, value.number());
        case 'f', 'e', 'g' ->
            String.format(Locale.ROOT, "%" + flags + verb, Double.parseDouble(value.text()));
        default -> throw new TemplateException("printf: unknown verb %" + verb);
      };
    } catch (java.util.IllegalFormatException | NumberFormatException e) {
      throw new TemplateException(
          "printf: %" + flags + verb + " cannot format " + GoValues.format(value));
    }
  }

  private static String formatString(String flags, String text) {
    return String.format(Locale.ROOT, "%" + flags.replaceAll("^[+# 0]+", "") + "s", text);
  }
}
