package dev.skep.cli.command.manifest;

import dev.skep.api.value.ControlCharacters;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ChangeReport.FieldChange;
import dev.skep.api.wire.rest.ChangeReport.ObjectChange;
import dev.skep.cli.text.DockerFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Formats planned changes as a diff of objects and their fields. */
final class DiffFormatter {
  private static final String NOT_SET = "(not set)";
  private static final String FIELD_INDENT = "    ";

  /** GitHub limits a comment to 65,536 characters. */
  private static final int MAX_MARKDOWN_LENGTH = 60_000;

  private DiffFormatter() {}

  /** Returns whether the plan contains no changes. */
  static boolean isEmpty(ChangeReport plan) {
    return plan.changes().stream().allMatch(change -> sign(change).isBlank());
  }

  /** Returns the formatted diff, ending with a newline. */
  static String format(ChangeReport plan) {
    return changes(plan) + summary(plan) + "\n";
  }

  private static String changes(ChangeReport plan) {
    StringBuilder out = new StringBuilder();
    for (ObjectChange change : plan.changes()) {
      if (!change.action().equals("unchanged")) {
        out.append(sign(change))
            .append(' ')
            .append(ControlCharacters.escape(heading(change)))
            .append('\n');
        out.append(removals(change));
        change
            .fields()
            .forEach(field ->
                out.append(FIELD_INDENT)
                    .append(ControlCharacters.escape(line(change, field)))
                    .append('\n'));
      }
    }
    if (plan.tasks() != null) {
      out.append(TaskPreviewFormatter.format(plan.tasks()));
    }
    return out.toString();
  }

  /** Returns one line for each route, port or volume that a service loses. */
  static String removals(ObjectChange change) {
    return change.removals().stream()
        .map(removal -> FIELD_INDENT + "removes " + ControlCharacters.escape(removal) + "\n")
        .collect(Collectors.joining());
  }

  /** Returns the summary and the diff as Markdown, short enough for a pull request comment. */
  static String markdown(ChangeReport plan) {
    String heading = "**" + summary(plan).replace("_", "\\_") + "**\n";
    String warnings =
        plan.warnings().stream()
            .map(warning -> "! " + warning.message() + "\n")
            .collect(Collectors.joining());
    if (isEmpty(plan) && warnings.isEmpty()) {
      return heading;
    }

    String body = Strings.truncate(warnings + changes(plan), MAX_MARKDOWN_LENGTH);
    // A value must not be able to close the code block.
    String fence = "```";
    while (body.contains(fence)) {
      fence += "`";
    }
    return heading + "\n" + fence + "diff\n" + body.stripTrailing() + "\n" + fence + "\n";
  }

  private static String sign(ObjectChange change) {
    return switch (change.action()) {
      case "created" -> "+";
      case "updated" -> "~";
      case "removed" -> "-";
      default -> " ";
    };
  }

  private static String heading(ObjectChange change) {
    String name = change.kind() + " " + change.name();
    return switch (change.action()) {
      case "updated" ->
          change.replacesTasks()
              ? name + " (tasks will be replaced)"
              : change.kind().equals("service") ? name + " (in place)" : name;
      case "kept" -> name + " is no longer in the files but will be kept";
      default -> name;
    };
  }

  private static String line(ObjectChange object, FieldChange field) {
    if (object.action().equals("created")) {
      return field.path() + ": " + field.after();
    }
    String before = field.before().isEmpty() ? NOT_SET : field.before();
    String after = field.after().isEmpty() ? NOT_SET : field.after();
    return field.path() + ": " + before + " → " + after + driftNote(field);
  }

  /**
   * Returns a drift note if the field was changed in the cluster rather than in the manifests.
   * Applying the manifests reverts such a change.
   */
  private static String driftNote(FieldChange field) {
    return switch (field.setBy()) {
      case "" -> "";
      case "manual" -> "   (changed manually since the last apply)";
      case "scale" -> "   (set by 'service scale', not in the files)";
      default ->
          field.before().isEmpty()
              ? "   (removed by '" + field.setBy() + "')"
              : "   (set by '" + field.setBy() + "', not in the files)";
    };
  }

  private static String summary(ChangeReport plan) {
    String subject = subject(plan);
    if (isEmpty(plan)) {
      return subject + " is up to date.";
    }
    List<String> counts = new ArrayList<>();
    List<ObjectChange> changes = plan.changes();
    count(changes, counts, "to create", change -> change.action().equals("created"));
    count(
        changes,
        counts,
        "to change in place",
        change -> change.action().equals("updated") && !change.replacesTasks());
    count(changes, counts, "to roll out", ObjectChange::replacesTasks);
    count(changes, counts, "to remove", change -> change.action().equals("removed"));
    return subject + ": " + String.join(", ", counts) + ".";
  }

  private static String subject(ChangeReport plan) {
    if (!plan.set().isEmpty()) {
      return "Apply set " + plan.set();
    }
    // The update of a node, secret or config has neither a stack nor an apply set.
    return plan.stack().isEmpty()
        ? DockerFormat.capitalize(plan.changes().getFirst().kind())
            + " "
            + plan.changes().getFirst().name()
        : "Stack " + plan.stack();
  }

  private static void count(
      List<ObjectChange> plan,
      List<String> counts,
      String label,
      Predicate<ObjectChange> predicate) {
    long number = plan.stream().filter(predicate).count();
    if (number > 0) {
      counts.add(number + " " + label);
    }
  }
}
