package dev.skep.api.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs Jazzer in a child process, so that its instrumentation does not affect other tests. */
final class JazzerProcess {
  /** Maximum size of an input, which matches the limits for join requests and HTTP headers. */
  static final int MAX_INPUT_BYTES = 64 * 1024;

  /** Time after which an input counts as a hang. It is long enough for an overloaded host. */
  private static final Duration INPUT_TIMEOUT = Duration.ofSeconds(60);

  /** Time for the process to start and exit on an overloaded host. */
  private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(10);

  /** The code whose coverage guides the fuzzer: skep, and the parsers that it calls. */
  private static final String INSTRUMENTED =
      "dev.skep.**:tools.jackson.core.json.**:tools.jackson.dataformat.cbor.**"
          + ":org.bouncycastle.asn1.*:io.netty.handler.codec.**:org.apache.commons.compress.**";

  private JazzerProcess() {}

  /** Fuzzes a target, and fails if Jazzer finds a failure or measures no coverage. */
  static void run(Class<? extends FuzzTarget> target, Duration duration)
      throws IOException, InterruptedException {
    String name = target.getSimpleName();
    Path corpus = Files.createDirectories(Path.of("target", "fuzz-corpus", name));
    Path reports = Files.createDirectories(Path.of("target", "fuzz-reports", name));
    Path log = reports.resolve("jazzer.log").toAbsolutePath();
    Process process =
        new ProcessBuilder(command(target, duration, corpus, reports))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(process.waitFor(duration.plus(STARTUP_TIMEOUT)))
          .as("Jazzer has exited; see %s", log)
          .isTrue();
    } finally {
      process.destroyForcibly();
    }
    List<String> lines = Files.readAllLines(log, StandardCharsets.ISO_8859_1);
    assertThat(process.exitValue())
        .as("exit code of Jazzer; the input and stack trace are in %s", log.getParent())
        .isZero();
    // Jazzer continues without coverage if it cannot read the class files of a newer Java release.
    assertThat(lines)
        .as("the lines of %s", log)
        .noneMatch(line -> line.contains("Failed to instrument dev"))
        .anyMatch(line -> line.contains("Instrumented " + target.getName()))
        .anyMatch(line -> line.contains("DONE") && line.contains("cov: "));
    lines.stream()
        .filter(line -> line.contains("DONE"))
        .forEach(line -> System.out.println(name + ": " + line));
  }

  private static List<String> command(
      Class<?> target, Duration duration, Path corpus, Path reports) {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-Xmx512m",
        "-XX:+UseSerialGC",
        "-XX:-OmitStackTraceInFastThrow",
        "-XX:+EnableDynamicAgentLoading",
        "--enable-native-access=ALL-UNNAMED",
        "--sun-misc-unsafe-memory-access=allow",
        "-cp",
        System.getProperty("java.class.path"),
        "com.code_intelligence.jazzer.Jazzer",
        "--target_class=" + JazzerDriver.class.getName(),
        "--target_args=" + target.getName() + " " + corpus,
        "--instrumentation_includes=" + INSTRUMENTED,
        "--custom_hook_includes=" + INSTRUMENTED,
        "--reproducer_path=" + reports,
        "-artifact_prefix=" + reports + "/",
        "-max_total_time=" + duration.toSeconds(),
        "-max_len=" + MAX_INPUT_BYTES,
        "-timeout=" + INPUT_TIMEOUT.toSeconds(),
        corpus.toString());
  }
}
