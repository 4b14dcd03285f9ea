package dev.skep.store.atomix;

import dev.skep.api.Id;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/** A handle to a {@link ManagerMain} that runs in a separate process and can be killed. */
final class ManagerProcess implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 300;
  private static final long SHORT_TIMEOUT_SECONDS = 3;

  /** Matches the prefix of a warning or error log line, or of the first line of a stack trace. */
  private static final Pattern WARNING_PREFIX =
      Pattern.compile(
          "^(\\S+ (WARN|ERROR) .*?\\[[^]]*] |(Caused by: )?[a-z.]+\\.(?=[A-Z]\\w*Exception))");

  private static final String RESTART_OPTION = "-Dskep.test.restart=true";

  private final Id id;
  private final Path directory;
  private final List<String> command;
  private volatile RunningProcess current;

  /**
   * Starts the manager process.
   *
   * @param java the command that runs {@link ManagerMain}, without its arguments; each program
   *     before {@code java} must replace itself with the next one by calling exec
   */
  ManagerProcess(
      Id id, Path directory, Map<Id, Integer> ports, List<String> java, List<String> jvmOptions)
      throws IOException {
    this.id = id;
    this.directory = directory;
    this.command = new ArrayList<>(java);
    command.addAll(command.indexOf("-cp"), jvmOptions);
    command.add(directory.toString());
    command.add(id.toString());
    ports.forEach((peer, port) -> command.add(peer + "=" + port));
    this.current = new RunningProcess();
  }

  Id id() {
    return id;
  }

  Path directory() {
    return directory;
  }

  boolean alive() {
    return current.process.isAlive();
  }

  long pid() {
    return current.process.pid();
  }

  /**
   * Restarts the manager as an existing member, so that it does not bootstrap a new cluster if its
   * files are missing.
   */
  void restart() throws IOException {
    if (!command.contains(RESTART_OPTION)) {
      command.add(command.indexOf("-cp"), RESTART_OPTION);
    }
    current = new RunningProcess();
  }

  /** Sends SIGKILL and waits for the process to exit. */
  void kill() {
    current.killed |= alive();
    current.process.destroyForcibly().onExit().join();
  }

  /** Closes the process's input and waits for it to exit normally. */
  void stop() throws IOException, InterruptedException {
    current.in.close();
    current.process.waitFor();
  }

  /** Suspends the process with SIGSTOP, so that it stays alive but does not respond. */
  void freeze() throws IOException, InterruptedException {
    signal("-STOP");
  }

  void thaw() throws IOException, InterruptedException {
    signal("-CONT");
  }

  private void signal(String name) throws IOException, InterruptedException {
    new ProcessBuilder("kill", name, Long.toString(current.process.pid())).start().waitFor();
  }

  /** Sends a request. The response is {@code exited} if the process exits before it responds. */
  CompletableFuture<String> send(String request) {
    return current.send(request);
  }

  String call(String request) {
    return send(request).orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
  }

  /**
   * Sends a request and waits briefly for the response. Returns {@code timeout} if none arrives.
   */
  String tryCall(String request) {
    return send(request)
        .completeOnTimeout("timeout", SHORT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  /** Returns the warnings and errors logged since the last start, without timestamps. */
  List<String> warnings() {
    return log()
        .lines()
        .filter(line -> WARNING_PREFIX.matcher(line).find())
        .map(line -> WARNING_PREFIX.matcher(line).replaceFirst(""))
        .toList();
  }

  /** Returns the exit code and the log of a process that has exited without being killed. */
  Optional<String> crashReport() {
    return alive() || current.killed
        ? Optional.empty()
        : Optional.of(
            "%s exited with code %d:%n%s".formatted(directory, current.process.exitValue(), log()));
  }

  private String log() {
    byte[] all;
    try {
      all = Files.readAllBytes(errorLog());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    int begin = (int) current.errorLogOffset;
    return new String(all, begin, all.length - begin, StandardCharsets.UTF_8);
  }

  private Path errorLog() {
    return directory.resolve("errors.txt");
  }

  boolean isLeader() {
    return alive() && call("view").endsWith(" leader");
  }

  @Override
  public void close() {
    kill();
  }

  private final class RunningProcess {
    private final Process process;
    private final Writer in;
    private final AtomicLong requestIds = new AtomicLong();
    private final Map<String, CompletableFuture<String>> pending = new ConcurrentHashMap<>();
    private final long errorLogOffset = errorLog().toFile().length();
    private final Executor writer = Executors.newSingleThreadExecutor(Thread.ofVirtual().factory());
    private volatile boolean exited;
    private volatile boolean killed;

    RunningProcess() throws IOException {
      process =
          new ProcessBuilder(command)
              .redirectError(ProcessBuilder.Redirect.appendTo(errorLog().toFile()))
              .start();
      in = new OutputStreamWriter(process.getOutputStream(), StandardCharsets.UTF_8);
      Thread.ofVirtual().start(this::read);
    }

    private void read() {
      try (BufferedReader responses =
          new BufferedReader(
              new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
        for (String line = responses.readLine(); line != null; line = responses.readLine()) {
          int space = line.indexOf(' ');
          CompletableFuture<String> future = pending.remove(line.substring(0, Math.max(space, 0)));
          if (future != null) {
            future.complete(line.substring(space + 1));
          }
        }
      } catch (IOException e) {
        // The process was killed while it was writing a response.
      } finally {
        exited = true;
        pending.values().forEach(future -> future.complete("exited"));
      }
    }

    CompletableFuture<String> send(String request) {
      String requestId = Long.toString(requestIds.incrementAndGet());
      CompletableFuture<String> response = new CompletableFuture<>();
      pending.put(requestId, response);
      // A write blocks when the pipe of a frozen process is full, so the caller must not perform
      // it.
      writer.execute(() -> {
        try {
          in.write(requestId + " " + request + "\n");
          in.flush();
        } catch (IOException e) {
          response.complete("exited");
        }
      });
      if (exited) {
        response.complete("exited");
      }
      return response;
    }
  }
}
