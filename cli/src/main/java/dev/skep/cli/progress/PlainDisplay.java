package dev.skep.cli.progress;

import dev.skep.api.value.ControlCharacters;
import dev.skep.api.wire.rest.ProgressView;
import java.io.PrintStream;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** A progress display for pipes and log files, which prints a line only when it changes. */
public final class PlainDisplay implements ProgressDisplay {
  private final PrintStream out;
  private Set<String> shown = Set.of();
  private String lastNote = "";

  public PlainDisplay(PrintStream out) {
    this.out = out;
  }

  @Override
  public void show(List<ProgressView> services, String statusLine) {
    Set<String> lines = new LinkedHashSet<>();
    for (ProgressView service : services) {
      String title = services.size() == 1 ? "" : service.service() + ": ";
      lines.addAll(ProgressFormatter.format(service, title, title));
    }
    print(lines);
    if (!statusLine.isEmpty()) {
      showNotice(statusLine);
    }
  }

  private void print(Set<String> lines) {
    for (String line : lines) {
      if (!shown.contains(line)) {
        out.println(ControlCharacters.escape(line));
        lastNote = "";
      }
    }
    out.flush();
    shown = lines;
  }

  private void showNotice(String text) {
    if (!text.equals(lastNote)) {
      out.println(text);
      out.flush();
      lastNote = text;
    }
  }

  @Override
  public void close() {
    out.flush();
  }
}
