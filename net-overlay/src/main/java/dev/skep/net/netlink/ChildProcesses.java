package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.List;
import java.util.OptionalInt;

/** Starts child processes with posix_spawn(3), and collects their exit status. */
final class ChildProcesses {
  private static final int O_CLOEXEC = 0x80000;
  private static final int WNOHANG = 1;

  /** POSIX_SPAWN_SETSID, POSIX_SPAWN_SETSIGMASK and POSIX_SPAWN_SETSIGDEF. */
  private static final short FLAGS = 0x80 | 0x08 | 0x04;

  /** Upper bound for the sizes of posix_spawn's structures and of sigset_t, in bytes. */
  private static final int OPAQUE_BYTES = 1024;

  private static final MethodHandle PIPE2 = Libc.downcall("pipe2", JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle WAITPID =
      Libc.downcall("waitpid", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle FILL_SIGNALS = Libc.downcall("sigfillset", JAVA_INT, ADDRESS);
  private static final MethodHandle ACTIONS_INIT =
      Libc.downcall("posix_spawn_file_actions_init", JAVA_INT, ADDRESS);
  private static final MethodHandle ACTIONS_DESTROY =
      Libc.downcall("posix_spawn_file_actions_destroy", JAVA_INT, ADDRESS);
  private static final MethodHandle ADD_DUP2 =
      Libc.downcall("posix_spawn_file_actions_adddup2", JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT);
  private static final MethodHandle ADD_CLOSE_FROM =
      Libc.downcall("posix_spawn_file_actions_addclosefrom_np", JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle ATTRIBUTES_INIT =
      Libc.downcall("posix_spawnattr_init", JAVA_INT, ADDRESS);
  private static final MethodHandle SET_FLAGS =
      Libc.downcall("posix_spawnattr_setflags", JAVA_INT, ADDRESS, JAVA_SHORT);
  private static final MethodHandle SET_DEFAULT_SIGNALS =
      Libc.downcall("posix_spawnattr_setsigdefault", JAVA_INT, ADDRESS, ADDRESS);
  private static final MethodHandle SPAWN =
      Libc.downcall("posix_spawn", JAVA_INT, ADDRESS, ADDRESS, ADDRESS, ADDRESS, ADDRESS, ADDRESS);

  private ChildProcesses() {}

  /** The descriptors of a pipe. */
  record Pipe(int readEnd, int writeEnd) {
    static Pipe create() {
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment ends = arena.allocate(JAVA_INT, 2);
        Libc.call("create a pipe", errno -> (int) PIPE2.invokeExact(errno, ends, O_CLOEXEC));
        return new Pipe(ends.getAtIndex(JAVA_INT, 0), ends.getAtIndex(JAVA_INT, 1));
      }
    }
  }

  /**
   * Starts a program in a new session, in the namespaces of the calling thread, and with the
   * default handling of all signals.
   *
   * @param arguments the arguments, starting with the program's name
   * @param environment the complete environment, as {@code NAME=VALUE}
   * @param descriptors the descriptors that become 0, 1, 2 and so on in the child, which gets no
   *     others. None may be lower than its position.
   * @return the process ID, which is also the ID of the new process group
   * @throws KernelException if the program cannot be started
   */
  static int start(
      String path, List<String> arguments, List<String> environment, List<Integer> descriptors) {
    String operation = "start " + path;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment attributes = arena.allocate(OPAQUE_BYTES, Long.BYTES);
      MemorySegment signals = arena.allocate(OPAQUE_BYTES, Long.BYTES);
      check(operation, errno -> (int) ATTRIBUTES_INIT.invokeExact(errno, attributes));
      check(operation, errno -> (int) SET_FLAGS.invokeExact(errno, attributes, FLAGS));
      check(operation, errno -> (int) FILL_SIGNALS.invokeExact(errno, signals));
      check(operation, errno -> (int) SET_DEFAULT_SIGNALS.invokeExact(errno, attributes, signals));
      MemorySegment actions = arena.allocate(OPAQUE_BYTES, Long.BYTES);
      check(operation, errno -> (int) ACTIONS_INIT.invokeExact(errno, actions));
      try {
        int count = descriptors.size();
        for (int i = 0; i < count; i++) {
          int source = descriptors.get(i);
          int target = i;
          check(operation, errno -> (int) ADD_DUP2.invokeExact(errno, actions, source, target));
        }
        // The JDK does not set close-on-exec.
        check(operation, errno -> (int) ADD_CLOSE_FROM.invokeExact(errno, actions, count));
        MemorySegment pid = arena.allocate(JAVA_INT);
        MemorySegment file = arena.allocateFrom(path);
        MemorySegment argv = strings(arena, arguments);
        MemorySegment envp = strings(arena, environment);
        check(
            operation,
            errno -> (int) SPAWN.invokeExact(errno, pid, file, actions, attributes, argv, envp));
        return pid.get(JAVA_INT, 0);
      } finally {
        check(operation, errno -> (int) ACTIONS_DESTROY.invokeExact(errno, actions));
      }
    }
  }

  /** Returns a null-terminated array of C strings. */
  private static MemorySegment strings(Arena arena, List<String> values) {
    MemorySegment array = arena.allocate(ADDRESS, values.size() + 1L);
    for (int i = 0; i < values.size(); i++) {
      array.setAtIndex(ADDRESS, i, arena.allocateFrom(values.get(i)));
    }
    return array;
  }

  /** Invokes a posix_spawn function. These return the error number instead of setting errno. */
  private static void check(String operation, Libc.Call call) {
    int error = Libc.call(operation, call);
    if (error != 0) {
      throw new KernelException(operation, error, "");
    }
  }

  /**
   * Removes an exited child from the process table.
   *
   * @param block whether to wait until the child has exited
   * @return the status as defined in waitpid(2), or empty if the child is still running
   * @throws KernelException if the process is not a child of this one
   */
  static OptionalInt reap(int pid, boolean block) {
    int options = block ? 0 : WNOHANG;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment status = arena.allocate(JAVA_INT);
      int reaped =
          Libc.call(
              "wait for a process",
              errno -> (int) WAITPID.invokeExact(errno, pid, status, options));
      return reaped == 0 ? OptionalInt.empty() : OptionalInt.of(status.get(JAVA_INT, 0));
    }
  }
}
