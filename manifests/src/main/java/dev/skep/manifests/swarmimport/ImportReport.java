package dev.skep.manifests.swarmimport;

import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The report of a Swarm import: the settings that could not be imported, with reasons, and the
 * remaining manual steps.
 */
final class ImportReport {
  private final SortedMap<String, SortedSet<String>> omissions = new TreeMap<>();
  private final SortedMap<String, SortedSet<String>> manualStep = new TreeMap<>();

  /**
   * Records a setting that could not be imported.
   *
   * @param object the affected resource, for example {@code service shop_web}
   * @param reason the setting, the reason, and a workaround
   */
  void notImported(String object, String reason) {
    omissions.computeIfAbsent(object, _ -> new TreeSet<>()).add(reason);
  }

  /**
   * Records a manual step.
   *
   * @param heading the heading under which all items of this step are grouped
   * @param object the item to list, for example a command
   */
  void manualStep(String heading, String object) {
    manualStep.computeIfAbsent(heading, _ -> new TreeSet<>()).add(object);
  }

  /** Renders the report as Markdown. */
  String text() {
    StringBuilder text = new StringBuilder("# Swarm import report\n");
    text.append("\n## Not imported\n\n");
    if (omissions.isEmpty()) {
      text.append("Everything was imported.\n");
    }
    omissions.forEach((object, reasons) ->
        text.append("- **")
            .append(object)
            .append("**: ")
            .append(String.join("; ", reasons))
            .append('\n'));
    manualStep.forEach((heading, objects) -> {
      text.append("\n## ").append(heading).append("\n\n");
      objects.forEach(object -> text.append("- ").append(object).append('\n'));
    });
    return text.toString();
  }
}
