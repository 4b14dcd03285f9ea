package dev.skep.cli.command.top;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/** A key press read from the terminal. */
sealed interface Key {
  /** A printable character. */
  record Printable(char letter) implements Key {}

  /** A control or navigation key. */
  enum Special implements Key {
    UP,
    DOWN,
    ENTER,
    BACKSPACE,
    ESCAPE,
    INTERRUPT,
    /** Any key that has no binding. */
    OTHER
  }

  char INTERRUPT = 3;
  char ESCAPE = 27;
  char DELETE = 127;

  /**
   * Blocks until a key is pressed on a terminal in raw mode.
   *
   * @return the key, or {@link Special#INTERRUPT} at the end of input
   */
  static Key read(InputStream in) throws IOException {
    int read = in.read();
    return switch (read) {
      case -1, INTERRUPT -> Special.INTERRUPT;
      case '\r', '\n' -> Special.ENTER;
      case '\b', DELETE -> Special.BACKSPACE;
      // The bytes of an escape sequence arrive together, so a lone ESC byte is the Escape key.
      case ESCAPE -> in.available() == 0 ? Special.ESCAPE : readEscapeSequence(in);
      default -> read < ' ' ? Special.OTHER : new Printable((char) read);
    };
  }

  private static Key readEscapeSequence(InputStream in) throws IOException {
    byte[] rest = in.readNBytes(in.available());
    return switch (new String(rest, StandardCharsets.US_ASCII)) {
      case "[A", "OA" -> Special.UP;
      case "[B", "OB" -> Special.DOWN;
      default -> Special.OTHER;
    };
  }
}
