package dev.skep.store.atomix;

import dev.skep.api.Id;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/** A {@link ManagerMain} that runs in another process, and can be killed. */
final class ManagerProcess implements AutoCloseable {
  private static final long PATIENCE_SECONDS = 300;
  private static final long SILENCE_SECONDS = 3;

  /** The beginning of a line of the log, and of a stack trace. */
  private static final Pattern COMPLAINT =
      Pattern.compile(
          "^(\\S+ (WARN|ERROR) .*?\\[[^]]*] |(Caused by: )?[a-z.]+\\.(?=[A-Z]\\w*Exception))");

  private static final String RETURNS = "-Dskep.test.returns=true";

  private final Id id;
  private final Path directory;
  private final List<String> command;
  private volatile Incarnation present;

  /**
   * Starts it.
   *
   * @param launcher words before the command, of programs that become what they start
   */
  ManagerProcess(
      Id id, Path directory, Map<Id, Integer> ports, List<String> launcher, List<String> jvm)
      throws IOException {
    this.id = id;
    this.directory = directory;
    this.command = new ArrayList<>(launcher);
    command.add(ProcessHandle.current().info().command().orElse("java"));
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(a -> a.startsWith("--") || a.startsWith("-XX:") || a.startsWith("-Dio.netty."))
        .forEach(command::add);
    command.addAll(jvm);
    command.add("-cp");
    command.add(
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")));
    command.add(ManagerMain.class.getName());
    command.add(directory.toString());
    command.add(id.toString());
    ports.forEach((peer, port) -> command.add(peer + "=" + port));
    this.present = new Incarnation();
  }

  Id id() {
    return id;
  }

  Path directory() {
    return directory;
  }

  boolean alive() {
    return present.process.isAlive();
  }

  long pid() {
    return present.process.pid();
  }

  /** Starts it again as a member that exists: it must not found anything if its files are gone. */
  void restart() throws IOException {
    if (!command.contains(RETURNS)) {
      command.add(command.indexOf("-cp"), RETURNS);
    }
    present = new Incarnation();
  }

  /** SIGKILL; returns when the process is gone. */
  void kill() throws InterruptedException {
    Process process = present.process;
    process.destroyForcibly();
    process.waitFor();
  }

  /** Stops it in the middle of whatever it does, so that it neither answers nor is gone. */
  void freeze() throws IOException, InterruptedException {
    signal("-STOP");
  }

  void thaw() throws IOException, InterruptedException {
    signal("-CONT");
  }

  private void signal(String name) throws IOException, InterruptedException {
    new ProcessBuilder("kill", name, Long.toString(present.process.pid())).start().waitFor();
  }

  /** Asks; the answer is {@code gone} if the process ends first. */
  CompletableFuture<String> ask(String question) {
    return present.ask(question);
  }

  String await(String question) {
    return ask(question).orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS).join();
  }

  /** The same for one that may be without an answer: then it is {@code silent}. */
  String tell(String question) {
    return ask(question).completeOnTimeout("silent", SILENCE_SECONDS, TimeUnit.SECONDS).join();
  }

  /** What it has warned of since it was started last; without times. */
  List<String> complaints() {
    byte[] all;
    try {
      all = Files.readAllBytes(errors());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    int begin = (int) present.errorsBefore;
    return new String(all, begin, all.length - begin, StandardCharsets.UTF_8)
        .lines()
        .filter(line -> COMPLAINT.matcher(line).find())
        .map(line -> COMPLAINT.matcher(line).replaceFirst(""))
        .toList();
  }

  private Path errors() {
    return directory.resolve("errors.txt");
  }

  boolean leads() {
    return alive() && await("view").endsWith(" leads");
  }

  @Override
  public void close() throws Exception {
    kill();
  }

  private final class Incarnation {
    private final Process process;
    private final Writer in;
    private final AtomicLong numbers = new AtomicLong();
    private final Map<String, CompletableFuture<String>> open = new ConcurrentHashMap<>();
    private final long errorsBefore = errors().toFile().length();
    private volatile boolean gone;

    Incarnation() throws IOException {
      process =
          new ProcessBuilder(command)
              .redirectError(ProcessBuilder.Redirect.appendTo(errors().toFile()))
              .start();
      in = new OutputStreamWriter(process.getOutputStream(), StandardCharsets.UTF_8);
      Thread.ofVirtual().start(this::read);
    }

    private void read() {
      try (BufferedReader answers =
          new BufferedReader(
              new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
        for (String line = answers.readLine(); line != null; line = answers.readLine()) {
          int space = line.indexOf(' ');
          CompletableFuture<String> asked = open.remove(line.substring(0, Math.max(space, 0)));
          if (asked != null) {
            asked.complete(line.substring(space + 1));
          }
        }
      } catch (IOException e) {
        // The process was killed while it wrote.
      } finally {
        gone = true;
        open.values().forEach(asked -> asked.complete("gone"));
      }
    }

    CompletableFuture<String> ask(String question) {
      String number = Long.toString(numbers.incrementAndGet());
      CompletableFuture<String> answer = new CompletableFuture<>();
      open.put(number, answer);
      try {
        synchronized (this) {
          in.write(number + " " + question + "\n");
          in.flush();
        }
      } catch (IOException e) {
        answer.complete("gone");
      } catch (UncheckedIOException e) {
        answer.complete("gone");
      }
      if (gone) {
        answer.complete("gone");
      }
      return answer;
    }
  }
}
