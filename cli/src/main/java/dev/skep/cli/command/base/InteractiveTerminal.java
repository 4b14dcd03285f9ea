package dev.skep.cli.command.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.cli.platform.ClientPlatform;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.jline.terminal.Attributes;
import org.jline.terminal.Attributes.ControlChar;
import org.jline.terminal.Attributes.LocalFlag;
import org.jline.terminal.Attributes.OutputFlag;
import org.jline.terminal.Terminal;
import org.jline.terminal.Terminal.SignalHandler;
import org.jline.terminal.impl.ffm.FfmTerminalProvider;
import org.jline.terminal.spi.SystemStream;
import org.jline.terminal.spi.TerminalProvider;

/** Controls the terminal on standard input through JLine, or through the console API on Windows. */
public final class InteractiveTerminal {
  /** The size of a terminal, in characters. */
  public record Size(int rows, int columns) {}

  private InteractiveTerminal() {}

  /** Prepares standard output for escape sequences, and returns whether it is a terminal. */
  public static boolean prepareOutput() {
    if (ClientPlatform.current() == ClientPlatform.WINDOWS) {
      return WindowsConsole.prepareOutput();
    }
    return new FfmTerminalProvider().isSystemStream(SystemStream.Output);
  }

  /** Prepares standard error for escape sequences, and returns whether it is a terminal. */
  public static boolean prepareError() {
    if (ClientPlatform.current() == ClientPlatform.WINDOWS) {
      return WindowsConsole.prepareError();
    }
    return new FfmTerminalProvider().isSystemStream(SystemStream.Error);
  }

  /** Returns whether standard input is a terminal. */
  public static boolean isStdinTerminal() {
    if (ClientPlatform.current() == ClientPlatform.WINDOWS) {
      return WindowsConsole.isStdinConsole();
    }
    return new FfmTerminalProvider().isSystemStream(SystemStream.Input);
  }

  /**
   * Switches to raw mode, so that every key, including Ctrl-C, is delivered as input. The previous
   * settings are restored when the result is closed or a signal terminates the process.
   *
   * @param onResize receives the initial size and every later change, on a dedicated thread
   */
  public static Closeable enterRawMode(Consumer<Size> onResize) throws IOException {
    if (ClientPlatform.current() == ClientPlatform.WINDOWS) {
      return WindowsConsole.enterRawMode(onResize);
    }
    TerminalProvider provider = new FfmTerminalProvider();
    Terminal terminal = open(provider);
    terminal.enterRawMode();
    // JLine's raw mode suits a line editor. Commands also need unprocessed output and blocking
    // reads.
    Attributes raw = terminal.getAttributes();
    raw.setLocalFlag(LocalFlag.ISIG, false);
    raw.setOutputFlag(OutputFlag.OPOST, false);
    raw.setControlChar(ControlChar.VMIN, 1);
    raw.setControlChar(ControlChar.VTIME, 0);
    terminal.setAttributes(raw);
    Executor reporter = Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());
    Runnable reportSize =
        () -> {
          try {
            var size = terminal.getSize();
            // A pseudo-terminal reports 0 by 0 until its size is set.
            if (size.getRows() > 0 && size.getColumns() > 0) {
              reporter.execute(() -> onResize.accept(new Size(size.getRows(), size.getColumns())));
            }
          } catch (IllegalStateException | UncheckedIOException e) {
            return; // The terminal is closed, or all output is redirected and has no size.
          }
        };
    reportSize.run();
    provider.registerSignal("WINCH", reportSize);
    return terminal;
  }

  /** Hides typed input, such as a key, until the result is closed or the process terminates. */
  public static Closeable disableEcho() throws IOException {
    if (ClientPlatform.current() == ClientPlatform.WINDOWS) {
      return WindowsConsole.disableEcho();
    }
    Terminal terminal = open(new FfmTerminalProvider());
    terminal.echo(false);
    return terminal;
  }

  private static Terminal open(TerminalProvider provider) throws IOException {
    SystemStream output =
        provider.isSystemStream(SystemStream.Output) ? SystemStream.Output : SystemStream.Error;
    // JLine's signal handling is off, because it would replace the JVM's handler for SIGINT, which
    // runs the shutdown hooks.
    return provider.sysTerminal(
        "skep", "ansi", false, UTF_8, UTF_8, UTF_8, false, SignalHandler.SIG_DFL, false, output);
  }
}
