package dev.skep.cli.command.base;

import dev.skep.api.value.ControlCharacters;
import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An output stream of the CLI. It writes UTF-8 and LF line endings on every platform, and is
 * buffered so that a table is printed in a single write. Unlike its superclass, it records why a
 * write failed.
 *
 * <p>Printed strings cannot control the terminal, because their control characters are escaped.
 * Code that draws on the terminal, or that passes data through unchanged, writes bytes instead.
 */
public final class StandardOutput extends PrintStream {
  private static final int BUFFER_BYTES = 16 * 1024;

  private final ErrorRecorder recorder;
  private final BooleanSupplier terminal;

  /** Creates a stream that writes to an unbuffered target. */
  public StandardOutput(OutputStream target) {
    this(target, () -> false);
  }

  /**
   * Creates a stream that writes to an unbuffered target, which can be a terminal.
   *
   * @param terminal returns whether it is one. Few commands need to know, so it is called on demand
   */
  public StandardOutput(OutputStream target, BooleanSupplier terminal) {
    this(new ErrorRecorder(target), terminal);
  }

  private StandardOutput(ErrorRecorder recorder, BooleanSupplier terminal) {
    super(new BufferedOutputStream(recorder, BUFFER_BYTES), false, StandardCharsets.UTF_8);
    this.recorder = recorder;
    this.terminal = terminal;
  }

  @Override
  public void print(@Nullable String text) {
    super.print(ControlCharacters.escapeText(String.valueOf(text)));
  }

  @Override
  public void print(@Nullable Object text) {
    print(String.valueOf(text));
  }

  @Override
  public void println() {
    print('\n');
  }

  @Override
  public void println(@Nullable String line) {
    print(line + "\n");
  }

  @Override
  public void println(@Nullable Object line) {
    println(String.valueOf(line));
  }

  /** Returns whether a stream is known to be a terminal. */
  static boolean isTerminal(PrintStream stream) {
    return stream instanceof StandardOutput output && output.terminal.getAsBoolean();
  }

  /** Returns the reason for a stream's last failed write, such as {@code Broken pipe}. */
  static String errorOf(PrintStream stream) {
    return stream instanceof StandardOutput output ? output.recorder.error : "I/O error";
  }

  private static final class ErrorRecorder extends FilterOutputStream {
    private volatile String error = "the stream is closed";

    ErrorRecorder(OutputStream target) {
      super(target);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      try {
        out.write(bytes, offset, length);
      } catch (IOException e) {
        error = String.valueOf(e.getMessage());
        throw e;
      }
    }
  }
}
