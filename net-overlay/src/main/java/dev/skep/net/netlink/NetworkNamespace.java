package dev.skep.net.netlink;

import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * A network namespace (network_namespaces(7)), identified by a namespace file such as {@code
 * /proc/PID/ns/net} or a file in {@code /run/netns}.
 *
 * @param path the path of the namespace file
 */
public record NetworkNamespace(Path path) {
  /** The namespace in which this process was started. */
  public static final NetworkNamespace CURRENT = new NetworkNamespace(Path.of("/proc/self/ns/net"));

  /** The namespace of the thread that opens it. */
  public static final NetworkNamespace OF_THREAD =
      new NetworkNamespace(Path.of("/proc/thread-self/ns/net"));

  /** The name of the threads that run in a namespace, which the kernel includes in its events. */
  static final String THREAD_NAME = "skep-namespace";

  static {
    // The JDK starts its timer thread on first use, which must not be inside a namespace.
    CompletableFuture.delayedExecutor(1, TimeUnit.MILLISECONDS, Runnable::run).execute(() -> {});
  }

  /**
   * An action to run inside a namespace.
   *
   * @param <T> the result type
   * @param <E> the exception type that the action may throw
   */
  @FunctionalInterface
  public interface Action<T, E extends Exception> {
    /** Runs the action and returns its result. */
    T run() throws E;
  }

  /**
   * Runs an action inside this namespace on a dedicated, short-lived thread. Sockets and channels
   * that the action opens stay in the namespace and can be used from any thread. Child processes
   * inherit the namespace, and {@code /proc/sys/net} refers to its settings.
   *
   * <p>New threads also inherit it, so the action must not use a thread pool or wake up a virtual
   * thread, as completing a future or releasing a {@code Lock} can.
   *
   * @throws KernelException if the namespace does not exist
   * @throws E if the action throws it
   */
  public <T, E extends Exception> T call(Action<T, E> action) throws E {
    return callOnNewThread(() -> {
      try (Handle namespace = open()) {
        Libc.enterNamespace(path.toString(), namespace.fd());
      }
      return action.run();
    });
  }

  /**
   * Runs an action without a result inside this namespace, on a dedicated, short-lived thread.
   *
   * @throws KernelException if the namespace does not exist
   */
  public void run(Runnable action) {
    boolean ignored =
        call(() -> {
          action.run();
          return true;
        });
  }

  /**
   * Runs an action in a new, temporary namespace. Use this to test operations without affecting the
   * host.
   *
   * @throws KernelException if creating a namespace is not permitted
   * @throws E if the action throws it
   */
  public static <T, E extends Exception> T callInNewNamespace(Action<T, E> action) throws E {
    return callOnNewThread(() -> {
      Libc.unshareNetworkNamespace();
      return action.run();
    });
  }

  /**
   * Runs an action on a new platform thread. A virtual thread would leave its carrier thread in the
   * namespace.
   *
   * <p>The caller joins the thread instead of waiting for the task. A task wakes up a virtual
   * thread directly, which can start a carrier thread that inherits the namespace. After a join, a
   * thread of the JVM does that.
   */
  @SuppressWarnings("unchecked") // The Callable only throws E or an unchecked exception.
  static <T, E extends Exception> T callOnNewThread(Callable<T> action) throws E {
    FutureTask<T> task = new FutureTask<>(action);
    Thread thread = Thread.ofPlatform().name(THREAD_NAME).daemon().start(task);
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        // Keep waiting, so that the kernel is not left partially configured. The action takes only
        // milliseconds.
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    if (task.state() == Future.State.SUCCESS) {
      return task.resultNow();
    } else if (task.exceptionNow() instanceof Error error) {
      throw error;
    }
    throw (E) task.exceptionNow();
  }

  /**
   * Opens the namespace file, for use in requests that refer to another namespace.
   *
   * @throws KernelException if the file does not exist
   */
  public Handle open() {
    return new Handle(Libc.open(path.toString()));
  }

  /**
   * An open handle that keeps a namespace alive.
   *
   * @param fd the file descriptor
   */
  public record Handle(int fd) implements AutoCloseable {
    @Override
    public void close() {
      Libc.close(fd);
    }
  }
}
