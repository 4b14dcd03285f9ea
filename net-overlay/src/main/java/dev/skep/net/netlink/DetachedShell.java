package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;

/**
 * A shell that runs in its own session and inherits selected file descriptors, which {@link
 * ProcessBuilder} cannot pass on. See posix_spawn(3).
 *
 * @param pid the process ID
 * @param input the write end of the pipe that is the shell's standard input; the caller closes it
 */
public record DetachedShell(int pid, int input) {
  /** The number of the first inherited descriptor in the shell. The others follow without gaps. */
  public static final int FIRST_INHERITED = 3;

  private static final int O_CLOEXEC = 0x80000;
  private static final short POSIX_SPAWN_SETSID = 0x80;
  private static final int WNOHANG = 1;

  /** Upper bound for the sizes of posix_spawnattr_t and posix_spawn_file_actions_t, in bytes. */
  private static final int OPAQUE_BYTES = 1024;

  /** Allowance for the descriptors that other threads open while the shell is being started. */
  private static final int CONCURRENT_DESCRIPTORS = 1024;

  private static final MethodHandle PIPE2 = Libc.downcall("pipe2", JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle WAITPID =
      Libc.downcall("waitpid", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle ACTIONS_INIT =
      Libc.downcall("posix_spawn_file_actions_init", JAVA_INT, ADDRESS);
  private static final MethodHandle ACTIONS_DESTROY =
      Libc.downcall("posix_spawn_file_actions_destroy", JAVA_INT, ADDRESS);
  private static final MethodHandle ADD_DUP2 =
      Libc.downcall("posix_spawn_file_actions_adddup2", JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT);
  private static final MethodHandle ADD_CLOSE =
      Libc.downcall("posix_spawn_file_actions_addclose", JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle ATTRIBUTES_INIT =
      Libc.downcall("posix_spawnattr_init", JAVA_INT, ADDRESS);
  private static final MethodHandle SET_FLAGS =
      Libc.downcall("posix_spawnattr_setflags", JAVA_INT, ADDRESS, JAVA_SHORT);
  private static final MethodHandle SPAWN =
      Libc.downcall("posix_spawn", JAVA_INT, ADDRESS, ADDRESS, ADDRESS, ADDRESS, ADDRESS, ADDRESS);

  /**
   * Starts {@code /bin/sh}.
   *
   * @param name the name that process listings show
   * @param output an existing file, which is opened read-only as standard output and error
   * @param inherited the descriptors to pass on; the shell inherits no others
   * @throws IOException if this process's descriptors cannot be listed
   * @throws KernelException if the shell cannot be started
   */
  public static DetachedShell start(
      String name, String script, Path output, Collection<Integer> inherited) throws IOException {
    int file = Libc.open(output.toString());
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment pipe = arena.allocate(JAVA_INT, 2);
      Libc.call("create a pipe", errno -> (int) PIPE2.invokeExact(errno, pipe, O_CLOEXEC));
      int readEnd = pipe.getAtIndex(JAVA_INT, 0);
      int writeEnd = pipe.getAtIndex(JAVA_INT, 1);
      MemorySegment actions = arena.allocate(OPAQUE_BYTES, Long.BYTES);
      try {
        check(errno -> (int) ACTIONS_INIT.invokeExact(errno, actions));
        addDescriptors(actions, List.of(readEnd, file, file), inherited);
        return new DetachedShell(spawn(arena, actions, "sh", "-c", script, name), writeEnd);
      } catch (IOException | RuntimeException e) {
        Libc.close(writeEnd);
        throw e;
      } finally {
        Libc.close(readEnd);
        check(errno -> (int) ACTIONS_DESTROY.invokeExact(errno, actions));
      }
    } finally {
      Libc.close(file);
    }
  }

  private static void addDescriptors(
      MemorySegment actions, List<Integer> standardStreams, Collection<Integer> inherited)
      throws IOException {
    int next = 0;
    for (int source : standardStreams) {
      addDuplicate(actions, source, next++);
    }
    // In ascending order, no descriptor is overwritten before it has been copied.
    for (int source : inherited.stream().sorted().toList()) {
      addDuplicate(actions, source, next++);
    }
    // The JDK does not set close-on-exec, and only glibc 2.34 or later can close a range.
    int end =
        FileDescriptors.list(ProcessHandle.current().pid()).getLast() + CONCURRENT_DESCRIPTORS;
    while (next < end && addClose(actions, next)) {
      next++;
    }
  }

  private static void addDuplicate(MemorySegment actions, int source, int target) {
    check(errno -> (int) ADD_DUP2.invokeExact(errno, actions, source, target));
  }

  /** Returns false if the number exceeds the limit on open files. */
  private static boolean addClose(MemorySegment actions, int fd) {
    return Libc.call("start a shell", errno -> (int) ADD_CLOSE.invokeExact(errno, actions, fd))
        == 0;
  }

  private static int spawn(Arena arena, MemorySegment actions, String... command) {
    MemorySegment attributes = arena.allocate(OPAQUE_BYTES, Long.BYTES);
    check(errno -> (int) ATTRIBUTES_INIT.invokeExact(errno, attributes));
    check(errno -> (int) SET_FLAGS.invokeExact(errno, attributes, POSIX_SPAWN_SETSID));
    MemorySegment pid = arena.allocate(JAVA_INT);
    MemorySegment path = arena.allocateFrom("/bin/sh");
    MemorySegment arguments = strings(arena, command);
    MemorySegment environment =
        strings(arena, "PATH=" + System.getenv().getOrDefault("PATH", "") + ":/usr/bin:/bin");
    check(errno ->
        (int) SPAWN.invokeExact(errno, pid, path, actions, attributes, arguments, environment));
    return pid.get(JAVA_INT, 0);
  }

  /** Returns a null-terminated array of C strings. */
  private static MemorySegment strings(Arena arena, String... values) {
    MemorySegment array = arena.allocate(ADDRESS, values.length + 1L);
    for (int i = 0; i < values.length; i++) {
      array.setAtIndex(ADDRESS, i, arena.allocateFrom(values[i]));
    }
    return array;
  }

  /** Invokes a posix_spawn function. These return the error number instead of setting errno. */
  private static void check(Libc.Call call) {
    int error = Libc.call("start a shell", call);
    if (error != 0) {
      throw new KernelException("start a shell", error, "");
    }
  }

  /** Removes an exited child from the process table. Does nothing for any other process. */
  public static void reap(int pid) {
    try {
      Libc.call(
          "wait for a process",
          errno -> (int) WAITPID.invokeExact(errno, pid, MemorySegment.NULL, WNOHANG));
    } catch (KernelException notAChild) {
      // The process's own parent reaps it.
    }
  }
}
