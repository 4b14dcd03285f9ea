package dev.skep.cli.progress;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.value.ControlCharacters;
import dev.skep.api.wire.rest.ProgressView;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/**
 * A progress display for terminals, which redraws a block of lines in place with ECMA-48 control
 * sequences.
 */
public final class TerminalDisplay implements ProgressDisplay {
  private static final String ESC = "\u001b[";
  private static final String CLEAR_LINE = ESC + "2K";

  /**
   * Disables line wrapping. A wrapped line would change the height of the block and break the
   * redraw.
   */
  private static final String WRAP_OFF = ESC + "?7l";

  private static final String WRAP_ON = ESC + "?7h";

  private final PrintStream out;
  private int drawnLines;

  public TerminalDisplay(PrintStream out) {
    this.out = out;
  }

  @Override
  public void show(List<ProgressView> services, String statusLine) {
    List<String> lines = new ArrayList<>();
    boolean singleService = services.size() == 1;
    for (ProgressView service : services) {
      String title = singleService ? "" : service.service() + ": ";
      lines.addAll(ProgressFormatter.format(service, title, singleService ? "" : "  ", _ -> true));
    }
    if (!statusLine.isEmpty()) {
      lines.add(statusLine);
    }
    draw(lines);
  }

  private synchronized void draw(List<String> lines) {
    StringBuilder block = new StringBuilder(WRAP_OFF);
    if (drawnLines > 0) {
      block.append(ESC).append(drawnLines).append('A');
    }
    for (String line : lines) {
      block.append('\r').append(CLEAR_LINE).append(ControlCharacters.escape(line)).append('\n');
    }
    int staleLines = drawnLines - lines.size();
    for (int i = 0; i < staleLines; i++) {
      block.append('\r').append(CLEAR_LINE).append('\n');
    }
    if (staleLines > 0) {
      block.append(ESC).append(staleLines).append('A');
    }
    out.writeBytes(block.append(WRAP_ON).toString().getBytes(UTF_8));
    out.flush();
    drawnLines = lines.size();
  }

  @Override
  public synchronized void close() {
    out.writeBytes(WRAP_ON.getBytes(UTF_8));
    out.flush();
    drawnLines = 0;
  }
}
