package dev.skep.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** A JVM that runs the tests of one module. {@link WorkerMain} describes the protocol. */
final class WorkerProcess implements AutoCloseable {
  /** The time for shutdown hooks, which remove the hosts of a test bed. */
  private static final Duration EXIT_TIMEOUT = Duration.ofMinutes(2);

  /** Limits the output that is shown for a failed job. The log file has all of it. */
  private static final int MAX_OUTPUT_BYTES = 100_000;

  private final Process process;
  private final SocketChannel channel;
  private final BufferedReader responses;
  private final Optional<Path> log;
  private final Thread shutdownHook;
  private long jobOffset;

  /**
   * Starts the JVM, and waits until it connects.
   *
   * @param command the command line without the last argument, which is the socket
   * @param log the file for the JVM's output, or empty to show the output as it appears
   * @throws IOException if the JVM ends before it connects
   */
  WorkerProcess(List<String> command, Path directory, Optional<Path> log) throws IOException {
    this.log = log;
    Path socketDirectory = Files.createTempDirectory("skep-test");
    Path socket = socketDirectory.resolve("s");
    try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(socket));
      List<String> arguments = new ArrayList<>(command);
      arguments.add(socket.toString());
      ProcessBuilder builder = new ProcessBuilder(arguments).directory(directory.toFile());
      builder.inheritIO().redirectInput(new File("/dev/null"));
      log.ifPresent(file -> builder.redirectErrorStream(true).redirectOutput(file.toFile()));
      // Ryuk's image would need a registry. Testcontainers cleans up in a shutdown hook instead.
      builder.environment().put("TESTCONTAINERS_RYUK_DISABLED", "true");
      process = builder.start();
      process.onExit().thenRun(() -> closeQuietly(server));
      channel = accept(server);
    } finally {
      Files.deleteIfExists(socket);
      Files.delete(socketDirectory);
    }
    responses = new BufferedReader(Channels.newReader(channel, UTF_8));
    shutdownHook = new Thread(process::destroy);
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  private SocketChannel accept(ServerSocketChannel server) throws IOException {
    try {
      return server.accept();
    } catch (IOException e) {
      throw new IOException("the test JVM did not start: " + output(), e);
    }
  }

  /**
   * Runs a job, and passes on the result of each class that has a selected test.
   *
   * @param timeout the time after which the JVM prints its threads and is ended
   * @return false if the JVM ended before the job did
   */
  boolean run(Job job, Duration timeout, Consumer<ClassResult> results) throws IOException {
    jobOffset = log.isPresent() ? Files.size(log.get()) : 0;
    String classes = job.classes().stream().map(TestClass::name).collect(Collectors.joining(" "));
    new PrintWriter(Channels.newWriter(channel, UTF_8), true)
        .println(String.join("\t", classes, job.tags(), job.methods()));
    Thread watchdog = Thread.ofVirtual().start(() -> endAfter(timeout, job));
    try {
      for (String line = responses.readLine(); line != null; line = responses.readLine()) {
        if (line.isEmpty()) {
          return true;
        }
        results.accept(ClassResult.parse(line));
      }
      return false;
    } catch (SocketException _) {
      // The connection is reset if the JVM ends before it has read the request.
      return false;
    } finally {
      watchdog.interrupt();
    }
  }

  private void endAfter(Duration timeout, Job job) {
    try {
      Thread.sleep(timeout);
      System.out.printf("%s did not finish within %d s%n", job.title(), timeout.toSeconds());
      new ProcessBuilder("kill", "-QUIT", String.valueOf(process.pid())).start().waitFor();
      stop();
    } catch (InterruptedException _) {
      // The job has ended.
    } catch (IOException _) {
      process.destroyForcibly();
    }
  }

  private void stop() throws InterruptedException {
    process.destroy();
    if (!process.waitFor(EXIT_TIMEOUT)) {
      process.destroyForcibly();
    }
  }

  /** Returns the end of the output of the latest job, or nothing if it has been shown already. */
  String output() throws IOException {
    if (log.isEmpty()) {
      return "";
    }
    try (InputStream in = Files.newInputStream(log.get())) {
      in.skipNBytes(Math.max(jobOffset, Files.size(log.get()) - MAX_OUTPUT_BYTES));
      return new String(in.readNBytes(MAX_OUTPUT_BYTES), UTF_8)
          + "Output of all classes in this JVM: "
          + log.get();
    }
  }

  /** Lets the JVM exit, and waits until it has. */
  @Override
  public void close() throws IOException {
    channel.close();
    try {
      if (!process.waitFor(EXIT_TIMEOUT)) {
        process.destroyForcibly();
      }
    } catch (InterruptedException _) {
      process.destroy();
      Thread.currentThread().interrupt();
    }
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
  }

  private static void closeQuietly(ServerSocketChannel server) {
    try {
      server.close();
    } catch (IOException _) {
      // The channel is unusable in either case, which is all that its owner waits for.
    }
  }
}
