package dev.skep.cli.command.base;

import dev.skep.cli.command.base.InteractiveTerminal.Size;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Configures the Windows console to exchange UTF-8 and escape sequences on the standard streams,
 * like a Unix terminal. JLine supports this only on its own streams. The shell shares the console,
 * so all settings are restored when the process exits.
 */
final class WindowsConsole {
  private static final int STDIN = -10;
  private static final int STDOUT = -11;
  private static final int STDERR = -12;
  private static final int UTF_8_CODE_PAGE = 65_001;

  private static final int PROCESSED_INPUT = 0x1;
  private static final int LINE_INPUT = 0x2;
  private static final int ECHO_INPUT = 0x4;
  private static final int VIRTUAL_TERMINAL_INPUT = 0x200;
  private static final int PROCESSED_OUTPUT = 0x1;
  private static final int VIRTUAL_TERMINAL_OUTPUT = 0x4;

  /** Interval between size checks, because Windows has no signal for a resized console. */
  private static final Duration RESIZE_INTERVAL = Duration.ofMillis(250);

  private WindowsConsole() {}

  /** Returns whether standard output is a console that now interprets escape sequences. */
  static boolean prepareOutput() {
    if (mode(STDOUT).isPresent() || mode(STDERR).isPresent()) {
      useUtf8("GetConsoleOutputCP", "SetConsoleOutputCP");
    }
    return changeMode(STDOUT, PROCESSED_OUTPUT | VIRTUAL_TERMINAL_OUTPUT, 0).isPresent();
  }

  /** Returns whether standard error is a console that now interprets escape sequences. */
  static boolean prepareError() {
    int flags = PROCESSED_OUTPUT | VIRTUAL_TERMINAL_OUTPUT;
    // Both streams usually share one console, whose mode must be restored only once.
    return (mode(STDERR).orElse(0) & flags) == flags || changeMode(STDERR, flags, 0).isPresent();
  }

  static boolean isStdinConsole() {
    return mode(STDIN).isPresent();
  }

  static Closeable disableEcho() throws IOException {
    return changeInputMode(0, ECHO_INPUT);
  }

  static Closeable enterRawMode(Consumer<Size> onResize) throws IOException {
    Closeable raw =
        changeInputMode(VIRTUAL_TERMINAL_INPUT, PROCESSED_INPUT | LINE_INPUT | ECHO_INPUT);
    useUtf8("GetConsoleCP", "SetConsoleCP");
    Thread poller = Thread.ofPlatform().daemon().start(() -> pollSize(onResize));
    return () -> {
      poller.interrupt();
      raw.close();
    };
  }

  private static void pollSize(Consumer<Size> onResize) {
    Optional<Size> reported = Optional.empty();
    try {
      while (true) {
        Optional<Size> size = size();
        if (!size.equals(reported)) {
          size.ifPresent(onResize);
          reported = size;
        }
        Thread.sleep(RESIZE_INTERVAL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static Optional<Size> size() {
    // CONSOLE_SCREEN_BUFFER_INFO has 11 shorts. The window's left, top, right and bottom are 5 to
    // 8.
    MemorySegment buffer = Arena.ofAuto().allocate(ValueLayout.JAVA_SHORT, 11);
    if (call("GetConsoleScreenBufferInfo", handle(STDOUT), buffer) == 0) {
      return Optional.empty();
    }
    short[] info = buffer.toArray(ValueLayout.JAVA_SHORT);
    return Optional.of(new Size(info[8] - info[6] + 1, info[7] - info[5] + 1));
  }

  private static void useUtf8(String getter, String setter) {
    int previous = call(getter);
    if (previous != UTF_8_CODE_PAGE && call(setter, UTF_8_CODE_PAGE) != 0) {
      Runtime.getRuntime().addShutdownHook(new Thread(() -> call(setter, previous)));
    }
  }

  private static Closeable changeInputMode(int set, int clear) throws IOException {
    return changeMode(STDIN, set, clear)
        .orElseThrow(() -> new IOException("cannot configure the console; use Windows Terminal"));
  }

  /** Sets and clears mode flags. Returns an action that restores them, or empty on failure. */
  private static Optional<Closeable> changeMode(int stream, int set, int clear) {
    Optional<Integer> previous = mode(stream);
    if (previous.isEmpty()
        || call("SetConsoleMode", handle(stream), (previous.get() | set) & ~clear) == 0) {
      return Optional.empty();
    }
    Runnable restore = () -> call("SetConsoleMode", handle(stream), previous.get());
    Runtime.getRuntime().addShutdownHook(new Thread(restore));
    return Optional.of(restore::run);
  }

  private static Optional<Integer> mode(int stream) {
    MemorySegment mode = Arena.ofAuto().allocate(ValueLayout.JAVA_INT);
    return call("GetConsoleMode", handle(stream), mode) == 0
        ? Optional.empty()
        : Optional.of(mode.get(ValueLayout.JAVA_INT, 0));
  }

  private static MemorySegment handle(int stream) {
    return (MemorySegment) invoke("GetStdHandle", ValueLayout.ADDRESS, stream);
  }

  private static int call(String function, Object... arguments) {
    return (Integer) invoke(function, ValueLayout.JAVA_INT, arguments);
  }

  /** Calls a function of kernel32 whose arguments are 32-bit integers or pointers. */
  @SuppressWarnings("restricted")
  private static Object invoke(String function, MemoryLayout result, Object... arguments) {
    MemoryLayout[] layouts =
        Stream.of(arguments)
            .map(value -> value instanceof Integer ? ValueLayout.JAVA_INT : ValueLayout.ADDRESS)
            .toArray(MemoryLayout[]::new);
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment address = SymbolLookup.libraryLookup("kernel32", arena).findOrThrow(function);
      return Linker.nativeLinker()
          .downcallHandle(address, FunctionDescriptor.of(result, layouts))
          .invokeWithArguments(arguments);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call " + function, e);
    }
  }
}
