package dev.skep.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * The main class of a test JVM. It executes the jobs that a {@link WorkerProcess} sends, until the
 * connection closes.
 *
 * <p>A request is one line with three tab-separated fields: the class names, the tag expression and
 * the method pattern. The response has one {@link ClassResult} per line, and ends with an empty
 * line. The standard streams are left to the tests and their child processes.
 */
public final class WorkerMain implements TestExecutionListener {
  private final PrintWriter results;
  private long startedAt;
  private long cpuAtStart;
  private int passed;
  private int failed;
  private int skipped;

  private WorkerMain(PrintWriter results) {
    this.results = results;
  }

  /** Takes the path of the Unix socket to connect to. */
  public static void main(String[] arguments) {
    int status = 1;
    try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(arguments[0]))) {
      BufferedReader requests = new BufferedReader(Channels.newReader(channel, UTF_8));
      PrintWriter results = new PrintWriter(Channels.newWriter(channel, UTF_8), true);
      Launcher launcher = LauncherFactory.create();
      for (String line = requests.readLine(); line != null; line = requests.readLine()) {
        execute(launcher, line.split("\t"), new WorkerMain(results));
        send(results, "");
      }
      status = 0;
    } catch (IOException | RuntimeException | Error e) {
      System.out.println("The test JVM failed:");
      e.printStackTrace(System.out);
    }
    // Threads that a test has left behind must not keep the JVM running.
    System.exit(status);
  }

  private static void execute(Launcher launcher, String[] request, WorkerMain listener) {
    PostDiscoveryFilter methods = test -> FilterResult.includedIf(matches(test, request[2]));
    launcher.execute(
        LauncherDiscoveryRequestBuilder.request()
            .selectors(
                Stream.of(request[0].split(" ")).map(DiscoverySelectors::selectClass).toList())
            .filters(TagFilter.includeTags(request[1]), methods)
            .configurationParameter("junit.jupiter.execution.timeout.threaddump.enabled", "true")
            .build(),
        listener);
  }

  private static boolean matches(TestDescriptor test, String pattern) {
    return !(test.getSource().orElse(null) instanceof MethodSource method)
        || method.getMethodName().matches(pattern);
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (isTopLevelClass(test)) {
      startedAt = System.nanoTime();
      cpuAtStart = cpuMillis();
    }
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    skipped++;
    if (isTopLevelClass(test)) {
      executionStarted(test);
      report(test.getDisplayName());
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    switch (result.getStatus()) {
      case SUCCESSFUL -> passed += test.isTest() ? 1 : 0;
      case ABORTED -> skipped++;
      case FAILED -> {
        failed++;
        System.out.println("FAILED: " + describe(test));
        result.getThrowable().ifPresent(failure -> failure.printStackTrace(System.out));
      }
    }
    // The engine itself fails if it cannot close a resource that classes share.
    if (isTopLevelClass(test) || test.getParentId().isEmpty() && failed > 0) {
      report(test.getDisplayName());
    }
  }

  private void report(String name) {
    long millis = startedAt == 0 ? 0 : (System.nanoTime() - startedAt) / 1_000_000;
    ClassResult result =
        new ClassResult(name, millis, cpuMillis() - cpuAtStart, passed, failed, skipped);
    send(results, result.toLine());
    passed = failed = skipped = 0;
  }

  /** Clears an interrupt that a test has left behind, because it would close the connection. */
  private static void send(PrintWriter results, String line) {
    var _ = Thread.interrupted();
    results.println(line);
  }

  private static boolean isTopLevelClass(TestIdentifier test) {
    return test.getSource().orElse(null) instanceof ClassSource
        && test.getUniqueIdObject().getSegments().size() == 2;
  }

  private static String describe(TestIdentifier test) {
    return test.getSource().orElse(null) instanceof MethodSource method
        ? "%s#%s: %s"
            .formatted(
                method.getJavaClass().getSimpleName(),
                method.getMethodName(),
                test.getDisplayName())
        : test.getDisplayName();
  }

  /** On Linux, this includes the child processes that have ended. */
  private static long cpuMillis() {
    try {
      String stat = Files.readString(Path.of("/proc/self/stat"));
      // Fields 14 to 17 of proc_pid_stat(5) count hundredths of a second.
      Stream<String> fields = Stream.of(stat.substring(stat.lastIndexOf(')') + 2).split(" "));
      return 10 * fields.skip(11).limit(4).mapToLong(Long::parseLong).sum();
    } catch (IOException _) {
      return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO).toMillis();
    }
  }
}
