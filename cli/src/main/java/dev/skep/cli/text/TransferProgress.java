package dev.skep.cli.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.value.ControlCharacters;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Shows the bytes and the speed of a transfer. On a terminal, it redraws one line with a progress
 * bar. In a pipe, it prints a line for each new label, and at most one line every 5 seconds while
 * the count changes. Thread-safe.
 */
public final class TransferProgress implements AutoCloseable {
  private static final Duration TERMINAL_INTERVAL = Duration.ofMillis(100);
  private static final Duration PIPE_INTERVAL = Duration.ofSeconds(5);

  /** The period over which the speed is averaged. It also limits the number of samples. */
  private static final Duration SPEED_WINDOW = Duration.ofSeconds(5);

  private static final int BAR_WIDTH = 20;
  private static final String CLEAR_LINE = "\r\u001b[2K";

  /** Disables line wrapping, because only the last row of a wrapped line would be redrawn. */
  private static final String WRAP_OFF = "\u001b[?7l";

  private static final String WRAP_ON = "\u001b[?7h";

  private record Sample(Instant time, long bytes) {}

  private final PrintStream out;
  private final boolean terminal;
  private final InstantSource clock;
  private final Deque<Sample> samples = new ArrayDeque<>();
  private String shownLabel = "";
  private Sample shown = new Sample(Instant.MIN, 0);
  private boolean drawn;

  /**
   * Creates a display that prints nothing until the first update.
   *
   * @param terminal whether {@code out} is a terminal
   */
  public TransferProgress(PrintStream out, boolean terminal, InstantSource clock) {
    this.out = out;
    this.terminal = terminal;
    this.clock = clock;
  }

  /**
   * Reports the current state. Callers need not limit how often they call it.
   *
   * @param label the current step, such as {@code Copying shop_data}. A new label or a lower count
   *     starts a new measurement of the speed
   * @param doneBytes the bytes that the step has transferred so far
   * @param totalBytes the bytes that the step transfers in total, or 0 if that is unknown
   */
  public synchronized void update(String label, long doneBytes, long totalBytes) {
    Sample now = new Sample(clock.instant(), doneBytes);
    boolean newStep = samples.isEmpty() || !label.equals(shownLabel);
    if (newStep || doneBytes < samples.getLast().bytes()) {
      samples.clear();
    } else if (now.time().isBefore(samples.getLast().time().plus(TERMINAL_INTERVAL))) {
      return;
    }
    while (samples.size() > 1
        && samples.getFirst().time().plus(SPEED_WINDOW).isBefore(now.time())) {
      samples.removeFirst();
    }
    samples.addLast(now);
    if (terminal) {
      out.writeBytes(
          (CLEAR_LINE + WRAP_OFF + line(label, now, totalBytes) + WRAP_ON).getBytes(UTF_8));
      drawn = true;
    } else if (newStep
        || (doneBytes != shown.bytes() && !now.time().isBefore(shown.time().plus(PIPE_INTERVAL)))) {
      out.println(line(label, now, totalBytes));
    } else {
      return;
    }
    out.flush();
    shownLabel = label;
    shown = now;
  }

  private String line(String label, Sample now, long totalBytes) {
    StringBuilder line = new StringBuilder(ControlCharacters.escape(label));
    // A total can be an estimate, which the transfer exceeds.
    long total = totalBytes <= 0 ? 0 : Math.max(totalBytes, now.bytes());
    if (total == 0 && now.bytes() == 0) {
      return line.toString();
    }
    if (terminal && total > 0) {
      int filled = (int) ((double) now.bytes() / total * BAR_WIDTH);
      line.append(" [").repeat('=', filled).repeat(' ', BAR_WIDTH - filled).append("] ");
    } else {
      line.append(": ");
    }
    line.append(DockerFormat.bytes(now.bytes()));
    if (total > 0) {
      line.append(" of ").append(DockerFormat.bytes(total));
    }
    Sample first = samples.getFirst();
    long millis = Duration.between(first.time(), now.time()).toMillis();
    if (millis > 0) {
      long perSecond = (now.bytes() - first.bytes()) * 1000 / millis;
      line.append(", ").append(DockerFormat.bytes(perSecond)).append("/s");
    }
    return line.toString();
  }

  /** Erases the progress bar, so that other text can follow. A later update draws it again. */
  public synchronized void clear() {
    if (drawn) {
      out.writeBytes(CLEAR_LINE.getBytes(UTF_8));
      out.flush();
      drawn = false;
    }
  }

  /** Erases the progress bar. */
  @Override
  public void close() {
    clear();
  }
}
