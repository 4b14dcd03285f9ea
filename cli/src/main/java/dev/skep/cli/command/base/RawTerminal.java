package dev.skep.cli.command.base;

import dev.skep.cli.command.base.Invocation.InterruptRegistry;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Puts the controlling terminal into raw mode, so that every key, including Ctrl-C, is delivered as
 * input. The previous settings are restored on close or when a signal terminates the process.
 */
public final class RawTerminal implements AutoCloseable {
  private static final File TERMINAL = new File("/dev/tty");

  /**
   * Shell script that prints the terminal size at startup and on every SIGWINCH, which the kernel
   * sends to the foreground process group. The script exits when its input closes, so it never
   * outlives this process.
   */
  private static final String SIZE_MONITOR_SCRIPT =
      """
      exec 3<&0
      cat <&3 >/dev/null &
      trap 'stty size </dev/tty' WINCH
      stty size </dev/tty
      while kill -0 $! 2>/dev/null; do wait $!; done
      """;

  /** The size of a terminal, in characters. */
  public record Size(int rows, int columns) {
    /** Parses the output of {@code stty size}. */
    static Size parse(String line) {
      String[] numbers = line.strip().split(" ");
      return new Size(Integer.parseInt(numbers[0]), Integer.parseInt(numbers[1]));
    }
  }

  private final String savedSettings;
  private final Process sizeMonitor;
  private final InterruptRegistry.Registration interruptHandler;

  private RawTerminal(String savedSettings, Process sizeMonitor, InterruptRegistry interrupts) {
    this.savedSettings = savedSettings;
    this.sizeMonitor = sizeMonitor;
    this.interruptHandler = interrupts.register(this::restore);
  }

  /** Returns whether standard input is a terminal. */
  public static boolean isStdinTerminal() {
    try {
      String input = Files.readSymbolicLink(Path.of("/proc/self/fd/0")).toString();
      return input.startsWith("/dev/pts/") || input.startsWith("/dev/tty");
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Switches the terminal to raw mode.
   *
   * @param hint a hint to append to the error message on failure, for example {@code omit -t}
   * @param onResize receives the initial size and every later change, on a dedicated thread
   */
  public static RawTerminal open(
      InterruptRegistry interrupts, String hint, Consumer<Size> onResize) {
    try {
      String savedSettings = stty("-g").strip();
      Process sizeMonitor = new ProcessBuilder("sh", "-c", SIZE_MONITOR_SCRIPT).start();
      RawTerminal terminal = new RawTerminal(savedSettings, sizeMonitor, interrupts);
      stty("raw", "-echo");
      Thread.ofPlatform().daemon().start(() -> reportSizes(sizeMonitor, onResize));
      return terminal;
    } catch (IOException e) {
      throw CliException.failed("cannot set up the terminal: " + e.getMessage() + "; " + hint);
    }
  }

  private static void reportSizes(Process sizeMonitor, Consumer<Size> onResize) {
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(sizeMonitor.getInputStream(), StandardCharsets.US_ASCII))) {
      lines.lines().map(Size::parse).forEach(onResize);
    } catch (IOException | UncheckedIOException e) {
      return; // The command has finished.
    }
  }

  private static String stty(String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of("stty"));
    command.addAll(List.of(arguments));
    Process process =
        new ProcessBuilder(command).redirectInput(TERMINAL).redirectErrorStream(true).start();
    String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    try {
      if (process.waitFor() != 0) {
        throw new IOException(text.strip());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
    return text;
  }

  private void restore() {
    try {
      stty(savedSettings);
    } catch (IOException e) {
      System.err.println(
          "failed to restore the terminal (run 'stty sane' to reset it): " + e.getMessage());
    }
  }

  @Override
  public void close() {
    restore();
    interruptHandler.close();
    sizeMonitor.destroy();
  }
}
