package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.net.netlink.ChildProcesses.Pipe;
import java.io.ByteArrayOutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * A program that runs in the network namespace of the calling thread, with an empty environment and
 * none of this process's descriptors.
 *
 * <p>{@link ProcessBuilder} cannot be used in another namespace. It starts a pooled thread that
 * would stay in the namespace, as would every thread that this thread starts. In the daemon, it
 * also copies the page tables of the whole heap for each process.
 *
 * @param timeout the time after which the program and its children are killed
 * @param maxOutputBytes the combined size of standard output and error above which they are killed
 */
public record IsolatedCommand(
    Path program, List<String> arguments, Duration timeout, int maxOutputBytes) {
  private static final int MFD_CLOEXEC = 1;
  private static final short POLLIN = 1;
  private static final int SIGKILL = 9;
  private static final int BUFFER_BYTES = 64 << 10;

  /** The size of struct pollfd and the offsets of its events and revents, in bytes. */
  private static final long POLLFD_BYTES = 8;

  private static final long EVENTS = 4;
  private static final long REVENTS = 6;

  /** Interval of the checks for the exit, which usually follows soon after the output ends. */
  private static final Duration EXIT_POLL_INTERVAL = Duration.ofNanos(250_000);

  private static final MethodHandle MEMFD_CREATE =
      Libc.downcall("memfd_create", JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle PWRITE =
      Libc.downcall("pwrite", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_LONG);
  private static final MethodHandle READ =
      Libc.downcall("read", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG);
  private static final MethodHandle POLL =
      Libc.downcall("poll", JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);

  /** The way in which a program ended. */
  public sealed interface Result {
    /** The program exited with a code, and wrote the given standard output and error. */
    record Exited(int code, String output, String errors) implements Result {}

    /** A signal (signal(7)) ended the program, as it does after a crash. */
    record Signaled(int signal) implements Result {}

    /** The program was killed after the timeout. */
    record TimedOut() implements Result {}

    /** The program was killed because its output exceeded the limit. */
    record OutputTooLarge() implements Result {}
  }

  /**
   * Runs the program, and blocks until it has ended or has been killed.
   *
   * @param input the standard input. It is a file in memory instead of a pipe, so the program never
   *     reads a truncated input, even if this process is killed.
   * @throws KernelException if the program cannot be started
   */
  public Result run(String input) {
    long deadline = System.nanoTime() + timeout.toNanos();
    List<Integer> readEnds = new ArrayList<>();
    try (Arena arena = Arena.ofConfined()) {
      int pid = start(arena, input, readEnds);
      boolean reaped = false;
      try {
        Result result = await(arena, pid, readEnds, deadline);
        reaped = result instanceof Result.Exited || result instanceof Result.Signaled;
        return result;
      } finally {
        if (!reaped) {
          kill(pid);
        }
      }
    } finally {
      readEnds.forEach(Libc::close);
    }
  }

  /** Starts the program, and adds the read ends of its standard output and error to the list. */
  private int start(Arena arena, String input, List<Integer> readEnds) {
    List<Integer> streams = new ArrayList<>();
    try {
      MemorySegment name = arena.allocateFrom("input");
      streams.add(
          Libc.call(
              "create a file in memory",
              errno -> (int) MEMFD_CREATE.invokeExact(errno, name, MFD_CLOEXEC)));
      write(streams.getFirst(), arena.allocateFrom(JAVA_BYTE, input.getBytes(UTF_8)));
      for (int i = 0; i < 2; i++) {
        Pipe pipe = Pipe.create();
        readEnds.add(pipe.readEnd());
        streams.add(pipe.writeEnd());
      }
      String path = program.toString();
      return ChildProcesses.start(
          path, Stream.concat(Stream.of(path), arguments.stream()).toList(), List.of(), streams);
    } finally {
      streams.forEach(Libc::close);
    }
  }

  private static void write(int file, MemorySegment content) {
    long written = 0;
    while (written < content.byteSize()) {
      long offset = written;
      MemorySegment rest = content.asSlice(offset);
      written +=
          Libc.callLong(
              "write a file in memory",
              errno -> (long) PWRITE.invokeExact(errno, file, rest, rest.byteSize(), offset));
    }
  }

  private Result await(Arena arena, int pid, List<Integer> pipes, long deadline) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    MemorySegment buffer = arena.allocate(BUFFER_BYTES);
    MemorySegment polled = arena.allocate(pipes.size() * POLLFD_BYTES, Integer.BYTES);
    for (int i = 0; i < pipes.size(); i++) {
      polled.set(JAVA_INT, i * POLLFD_BYTES, pipes.get(i));
      polled.set(JAVA_SHORT, i * POLLFD_BYTES + EVENTS, POLLIN);
    }
    int open = pipes.size();
    while (open > 0 && millisUntil(deadline) > 0) {
      Libc.call(
          "wait for the output of " + program,
          errno ->
              (int) POLL.invokeExact(errno, polled, (long) pipes.size(), millisUntil(deadline)));
      for (int i = 0; i < pipes.size(); i++) {
        if (polled.get(JAVA_SHORT, i * POLLFD_BYTES + REVENTS) != 0
            && !copy(pipes.get(i), buffer, i == 0 ? output : errors)) {
          // poll(2) ignores a negative descriptor.
          polled.set(JAVA_INT, i * POLLFD_BYTES, -1);
          open--;
        }
      }
      if (output.size() + errors.size() > maxOutputBytes) {
        return new Result.OutputTooLarge();
      }
    }
    OptionalInt status = open == 0 ? awaitExit(pid, deadline) : OptionalInt.empty();
    if (status.isEmpty()) {
      return new Result.TimedOut();
    }
    int signal = status.getAsInt() & 0x7f;
    return signal == 0
        ? new Result.Exited(status.getAsInt() >> 8, output.toString(UTF_8), errors.toString(UTF_8))
        : new Result.Signaled(signal);
  }

  /** Copies the available bytes of a pipe, and returns false at the end of the stream. */
  private boolean copy(int pipe, MemorySegment buffer, ByteArrayOutputStream target) {
    int count =
        Libc.call(
            "read the output of " + program,
            errno -> (long) READ.invokeExact(errno, pipe, buffer, buffer.byteSize()));
    target.writeBytes(buffer.asSlice(0, count).toArray(JAVA_BYTE));
    return count > 0;
  }

  private static OptionalInt awaitExit(int pid, long deadline) {
    while (true) {
      OptionalInt status = ChildProcesses.reap(pid, false);
      if (status.isPresent() || millisUntil(deadline) == 0) {
        return status;
      }
      LockSupport.parkNanos(EXIT_POLL_INTERVAL.toNanos());
    }
  }

  private static int millisUntil(long deadline) {
    return Math.clamp(
        TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime()), 0, Integer.MAX_VALUE);
  }

  /** Kills the process group without waiting, because a process can be stuck in the kernel. */
  private static void kill(int pid) {
    Libc.kill(-pid, SIGKILL);
    Thread.ofPlatform().name("skep-reaper").daemon().start(() -> ChildProcesses.reap(pid, true));
  }
}
