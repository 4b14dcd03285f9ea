package dev.skep.cli;

import dev.skep.cli.client.ClientCryptography;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.InteractiveTerminal;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.StandardOutput;
import dev.skep.cli.platform.ClientPlatform;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;

/** Entry point of the {@code skep} command. */
public final class Skep {

  private Skep() {}

  /** Runs the command that the arguments specify and exits with its exit code. */
  public static void main(String[] arguments) {
    // Some libraries use SLF4J, which would print a warning because the CLI has no logging backend.
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    ClientCryptography.preload();
    int exitCode = RootCommand.run(invocation(), arguments);
    // Returning is faster than System.exit, which searches every JAR for a logging backend.
    if (exitCode != 0 || hasOtherUserThreads()) {
      System.exit(exitCode);
    }
  }

  /** Returns whether a thread would keep the process alive after the main thread has returned. */
  private static boolean hasOtherUserThreads() {
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (!thread.isDaemon() && !thread.equals(Thread.currentThread())) {
        return true;
      }
    }
    return false;
  }

  /** Returns the streams, environment and clock of the current process for use by commands. */
  static Invocation invocation() {
    return new Invocation(
        System.in,
        new StandardOutput(new FileOutputStream(FileDescriptor.out)),
        new StandardOutput(new FileOutputStream(FileDescriptor.err), Skep::isErrorTerminal),
        ClientPlatform.current() == ClientPlatform.LINUX
            ? isLinuxTerminal("/proc/self/fd/1")
            : InteractiveTerminal.prepareOutput(),
        ClientPlatform.current().normalize(System.getenv()),
        Path.of("").toAbsolutePath(),
        InstantSource.system(),
        Thread::sleep,
        Skep::onInterrupt);
  }

  private static boolean isErrorTerminal() {
    return ClientPlatform.current() == ClientPlatform.LINUX
        ? isLinuxTerminal("/proc/self/fd/2")
        : InteractiveTerminal.prepareError();
  }

  /**
   * Returns whether a file descriptor is a terminal. Reads {@code /proc}, which saves every command
   * the time to load JLine.
   */
  private static boolean isLinuxTerminal(String descriptor) {
    try {
      String target = Files.readSymbolicLink(Path.of(descriptor)).toString();
      return target.startsWith("/dev/pts/")
          || target.startsWith("/dev/tty")
          || target.equals("/dev/console");
    } catch (IOException e) {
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
