package dev.skep.cli;

import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;

/** Entry point of the {@code skep} command. */
public final class Skep {
  private static final int OUT_BUFFER_BYTES = 16 * 1024;

  private Skep() {}

  /** Runs the command that the arguments specify and exits with its exit code. */
  public static void main(String[] arguments) {
    // Some libraries use SLF4J, which would print a warning because the CLI has no logging backend.
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    System.exit(RootCommand.run(invocation(), arguments));
  }

  /** Returns the streams, environment and clock of the current process for use by commands. */
  static Invocation invocation() {
    return new Invocation(
        System.in,
        stream(FileDescriptor.out),
        stream(FileDescriptor.err),
        isTerminal(),
        System.getenv(),
        Path.of("").toAbsolutePath(),
        InstantSource.system(),
        Thread::sleep,
        Skep::onInterrupt);
  }

  /**
   * Creates a stream that writes UTF-8 regardless of the locale. It is buffered so that a table is
   * printed in a single write.
   */
  private static PrintStream stream(FileDescriptor descriptor) {
    return new PrintStream(
        new BufferedOutputStream(new FileOutputStream(descriptor), OUT_BUFFER_BYTES),
        false,
        StandardCharsets.UTF_8);
  }

  /**
   * Returns whether standard output is a terminal. Reads {@code /proc}, because {@code
   * java.io.Console} would start a line editor.
   */
  private static boolean isTerminal() {
    try {
      String target = Files.readSymbolicLink(Path.of("/proc/self/fd/1")).toString();
      return target.startsWith("/dev/pts/")
          || target.startsWith("/dev/tty")
          || target.equals("/dev/console");
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  private static Invocation.InterruptRegistry.Registration onInterrupt(Runnable action) {
    Thread hook = new Thread(action, "skep-interrupted");
    Runtime.getRuntime().addShutdownHook(hook);
    return () -> {
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException e) {
        // The JVM is already shutting down and running the hook.
      }
    };
  }
}
