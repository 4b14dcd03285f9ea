package dev.skep.testbed.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A local executable and its arguments, run directly without a shell. */
public record Command(List<String> arguments, Map<String, String> environment, String input) {
  /**
   * The default timeout. It is far longer than any test bed command needs, including pulls and
   * image loads on a loaded machine.
   */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  /**
   * Directories that contain {@code ip}, {@code nft} and {@code dockerd} but may be missing from
   * root's PATH on Debian.
   */
  private static final String SYSTEM_PATH = "/usr/local/sbin:/usr/sbin:/sbin";

  /**
   * Inherited environment variables that would direct the test bed's engines and clients to
   * resources outside the test bed.
   */
  private static final List<String> EXCLUDED_VARIABLES =
      List.of(
          "DOCKER_HOST",
          "DOCKER_CONTEXT",
          "DOCKER_CONFIG",
          "DOCKER_TLS_VERIFY",
          "DOCKER_CERT_PATH");

  /**
   * Factory for the threads that read process output. It creates platform threads because a virtual
   * thread that reads from a pipe blocks its carrier thread. On a machine with few cores, that
   * could starve an in-process server that the command is waiting for.
   */
  private static final ThreadFactory READERS =
      Thread.ofPlatform().name("output-", 0).daemon().factory();

  public Command {
    arguments = List.copyOf(arguments);
    environment = Map.copyOf(environment);
  }

  public static Command of(String... arguments) {
    return of(List.of(arguments));
  }

  /** Returns a command built from a prefix and additional arguments. */
  public static Command of(List<String> prefix, String... extraArguments) {
    return new Command(
        Stream.concat(prefix.stream(), Stream.of(extraArguments)).toList(), Map.of(), "");
  }

  public Command withEnvironment(Map<String, String> additional) {
    return new Command(arguments, additional, input);
  }

  public Command withInput(String text) {
    return new Command(arguments, environment, text);
  }

  /** Returns the directories that are searched for executables. */
  public static List<Path> searchPath() {
    return Stream.of(path().split(":")).filter(entry -> !entry.isEmpty()).map(Path::of).toList();
  }

  /** Returns the path of the named executable, if it is installed. */
  public static Optional<Path> find(String executable) {
    return searchPath().stream()
        .map(directory -> directory.resolve(executable))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /**
   * Returns a process builder for this command, with Docker and proxy variables removed from its
   * environment.
   */
  public ProcessBuilder processBuilder() {
    // Run through `env`, because the JVM resolves executables with its own PATH rather than the one
    // set here.
    List<String> line = new ArrayList<>(List.of("env"));
    line.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(line);
    Map<String, String> variables = builder.environment();
    variables
        .keySet()
        .removeIf(name ->
            EXCLUDED_VARIABLES.contains(name) || name.toLowerCase(Locale.ROOT).endsWith("_proxy"));
    variables.put("PATH", path());
    variables.putAll(environment);
    return builder;
  }

  public ExecResult run() {
    return run(DEFAULT_TIMEOUT);
  }

  /**
   * Runs the command and waits for it to exit.
   *
   * @throws TestBedException if it cannot be started, or if it times out, in which case it is
   *     killed
   */
  public ExecResult run(Duration timeout) {
    return run(timeout, _ -> {});
  }

  /**
   * Runs the command like {@link #run(Duration)}, and passes its process to a callback on this
   * thread. The timeout begins when the callback returns.
   */
  public ExecResult run(Duration timeout, Consumer<Process> meanwhile) {
    try (var readers = Executors.newFixedThreadPool(2, READERS)) {
      Process process = processBuilder().start();
      try {
        var stdout =
            CompletableFuture.supplyAsync(() -> readAll(process.getInputStream()), readers);
        var stderr =
            CompletableFuture.supplyAsync(() -> readAll(process.getErrorStream()), readers);
        write(process.getOutputStream());
        meanwhile.accept(process);
        if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
          throw new TestBedException(
              "`%s` did not exit within %s".formatted(String.join(" ", arguments), timeout));
        }
        return new ExecResult(arguments, process.exitValue(), stdout.join(), stderr.join());
      } finally {
        if (process.isAlive()) {
          process.descendants().forEach(ProcessHandle::destroyForcibly);
          process.destroyForcibly();
        }
      }
    } catch (IOException e) {
      throw new TestBedException(
          "cannot run `%s`: %s".formatted(String.join(" ", arguments), e.getMessage()), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TestBedException(
          "interrupted while running `%s`".formatted(String.join(" ", arguments)), e);
    }
  }

  private void write(OutputStream stdin) {
    try (stdin) {
      stdin.write(input.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      // The process exited without reading all of its input. Its exit code and output explain why.
    }
  }

  private static String readAll(InputStream stream) {
    try (stream) {
      return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return "";
    }
  }

  private static String path() {
    String inherited = System.getenv("PATH");
    return inherited == null
        ? SYSTEM_PATH + ":/usr/local/bin:/usr/bin:/bin"
        : inherited + ":" + SYSTEM_PATH;
  }
}
