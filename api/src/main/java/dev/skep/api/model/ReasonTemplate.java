package dev.skep.api.model;

import java.util.stream.Collectors;

/** Renders the templates of reasons and remedies. {@link ReasonCode} describes the syntax. */
final class ReasonTemplate {
  private static final String REMEDY = "remedy";

  private final String template;
  private final Reason reason;
  private int position;

  private ReasonTemplate(String template, Reason reason) {
    this.template = template;
    this.reason = reason;
  }

  /** Fills in a template. The values are inserted literally, even if they look like templates. */
  static String render(String template, Reason reason) {
    return new ReasonTemplate(template, reason).section(false);
  }

  /** Renders up to the end of the template or of the current optional section. */
  private String section(boolean optional) {
    StringBuilder text = new StringBuilder();
    boolean complete = true;
    while (position < template.length()) {
      char next = template.charAt(position++);
      if (next == ']' && optional) {
        break;
      } else if (next == '[') {
        text.append(section(true));
      } else if (next == '{') {
        int end = template.indexOf('}', position);
        String[] placeholder = template.substring(position, end).split("\\|", -1);
        position = end + 1;
        String value = value(placeholder[0]);
        complete &= !value.isEmpty();
        boolean singular = value.isEmpty() || value.equals("1");
        text.append(placeholder.length == 1 ? value : placeholder[singular ? 1 : 2]);
      } else {
        text.append(next);
      }
    }
    return complete || !optional ? text.toString() : "";
  }

  private String value(String name) {
    if (name.equals("causes")) {
      return reason.causes().stream().map(Reason::message).collect(Collectors.joining(", "));
    } else if (name.startsWith(REMEDY)) {
      int number = Integer.parseInt(name.substring(REMEDY.length()));
      return reason.ownRemedies().get(number - 1).command();
    }
    return reason.argument(name);
  }
}
