package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Unpacks, copies and runs the release tarball. The tarball is assembled from the current build
 * unless {@code -Dskep.tarball} specifies one.
 */
class DistributionIT {
  /**
   * Timeout in seconds for commands and waits. It must cover assembling the tarball, which takes a
   * minute, or several on a busy machine.
   */
  private static final int TIMEOUT_SECONDS = 1200;

  private static final double MIN_CACHE_HIT_RATIO = 0.9;
  private static final String API_JAR = "skep-api-0.1.0-SNAPSHOT.jar";

  @TempDir private static Path files;
  private static Path unpacked;

  @BeforeAll
  static void unpack() throws Exception {
    String tarball = System.getProperty("skep.tarball", "");
    if (tarball.isEmpty()) {
      Path assembled = files.resolve("assembled");
      run(List.of("src/dist/assemble", assembled.toString()));
      tarball = assembled.resolve("skep.tar.gz").toString();
    }
    run(List.of("tar", "-xzf", tarball, "-C", files.toString()));
    unpacked = files.resolve("skep");
    // One test runs the CLI as an unprivileged user.
    Files.setPosixFilePermissions(files, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  @Test
  void cliAndDaemonLoadClassesFromCache() throws Exception {
    assertThat(cliCacheHitRatio(unpacked)).isGreaterThan(MIN_CACHE_HIT_RATIO);
    assertThat(daemonCacheHitRatio(unpacked)).isGreaterThan(MIN_CACHE_HIT_RATIO);
  }

  @Test
  void cachesClassesForBothRolesAndSkipsManagerClassesOnWorker() throws Exception {
    Path managerClassLog = files.resolve("manager.classes");
    Path workerClassLog = files.resolve("worker.classes");
    try (SkepdProcess manager = launch(unpacked, managerClassLog);
        SkepdProcess worker = launch(unpacked, workerClassLog)) {
      await()
          .atMost(TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .until(() -> manager.isReady() && worker.isReady());
      manager.init();
      worker.join(manager, "worker");
      manager.apply("all", "services: {web: {image: web, deploy: {mode: global}}}");
      await().atMost(TIMEOUT_SECONDS, TimeUnit.SECONDS).until(() -> manager.runningTasks() == 2);
    }
    assertThat(loaded(workerClassLog, "io.atomix.")).isEmpty();
    assertThat(loaded(workerClassLog, "dev.skep.controllers.driver.")).isEmpty();
    assertThat(loaded(managerClassLog, "com.fasterxml.jackson.core."))
        .as("classes of a second JSON library")
        .isEmpty();
    assertThat(cacheHitRatio(workerClassLog)).isGreaterThan(MIN_CACHE_HIT_RATIO);
    assertThat(cacheHitRatio(managerClassLog)).isGreaterThan(MIN_CACHE_HIT_RATIO);
  }

  @Test
  void picocliIsCachedDespiteJava5Bytecode() throws Exception {
    assertThat(loaded(cliClassLog(unpacked), "picocli.CommandLine "))
        .singleElement()
        .asString()
        .contains("shared objects file");
  }

  @Test
  void usesClassCacheWhenCopiedWithoutTimestamps() throws Exception {
    Path copy = copyWithoutTimestamps("copy");

    assertThat(daemonCacheHitRatio(copy)).isGreaterThan(MIN_CACHE_HIT_RATIO);
    assertThat(cliCacheHitRatio(copy)).isGreaterThan(MIN_CACHE_HIT_RATIO);
  }

  @Test
  void userWithoutWriteAccessGetsHintAboutTimestamps() throws Exception {
    Path copy = copyWithoutTimestamps("foreign");
    List<String> asNobody = List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups");

    String output = run(Stream.concat(asNobody.stream(), version(copy).stream()).toList());

    assertThat(output)
        .contains("Startup is slow")
        .contains("preserve timestamps when copying (cp -a)");
    assertThat(run(version(copy))).doesNotContain("Startup is slow");
    assertThat(run(Stream.concat(asNobody.stream(), version(copy).stream()).toList()))
        .doesNotContain("Startup is slow");
  }

  @Test
  void modifiedJarOfSameSizeDisablesCache() throws Exception {
    Path copy = copyWithoutTimestamps("patched");
    Path jar = copy.resolve("lib").resolve(API_JAR);
    byte[] content = Files.readAllBytes(jar);
    // Change the timestamp of the first entry, which does not affect the classes.
    content[10] ^= 2;
    Files.write(jar, content);

    assertThat(run(version(copy))).contains("Startup is slow").contains("reinstall skep");
    assertThat(cliCacheHitRatio(copy)).isZero();
    assertThat(daemonCacheHitRatio(copy)).isZero();
  }

  /** Runs the CLI as a separate process. Other tests run it in-process. */
  @Test
  void cliConnectsToDaemonAndReportsResultInExitCode() throws Exception {
    List<String> program = List.of(unpacked.resolve("bin/skepd").toString());
    Path data = Files.createTempDirectory(files, "data");
    try (SkepdProcess daemon = SkepdProcess.launch(program, data)) {
      await().atMost(TIMEOUT_SECONDS, TimeUnit.SECONDS).until(daemon::isReady);
      String skep = "SKEP_SOCKET=" + daemon.api.socket() + " " + unpacked.resolve("bin/skep");
      String script =
          "%1$s swarm init --advertise-addr 127.0.0.1 > first && ! %1$s swarm init 2> second"
              .formatted(skep);

      run(List.of("sh", "-c", "cd " + data + " && " + script));

      assertThat(data.resolve("first")).content().contains("is now a manager");
      assertThat(data.resolve("second")).content().contains("already part of a swarm");
    }
  }

  private static Path copyWithoutTimestamps(String name) throws Exception {
    Path copy = files.resolve(name);
    run(List.of("cp", "-r", unpacked.toString(), copy.toString()));
    return copy;
  }

  private static List<String> version(Path home) {
    return List.of(home.resolve("bin/skep").toString(), "version", "--socket", "/nonexistent");
  }

  /** Returns the fraction of classes that {@code skep version} loads from the class cache. */
  private static double cliCacheHitRatio(Path home) throws Exception {
    return cacheHitRatio(cliClassLog(home));
  }

  private static Path cliClassLog(Path home) throws Exception {
    Path log = Files.createTempFile(files, "command", ".classes");
    List<String> command =
        new ArrayList<>(List.of("env", "JAVA_TOOL_OPTIONS=" + classLoggingOption(log)));
    command.addAll(version(home));
    run(command);
    return log;
  }

  /** Returns the fraction of classes that skepd loads from the class cache during startup. */
  private static double daemonCacheHitRatio(Path home) throws Exception {
    Path log = Files.createTempFile(files, "daemon", ".classes");
    try (SkepdProcess daemon = launch(home, log)) {
      await().atMost(TIMEOUT_SECONDS, TimeUnit.SECONDS).until(daemon::isReady);
      assertThat(daemon.log()).doesNotContain("ERROR").doesNotContain("[aot", "[cds");
    }
    return cacheHitRatio(log);
  }

  /** Starts a daemon that logs the classes it loads. */
  private static SkepdProcess launch(Path home, Path log) throws IOException {
    List<String> program =
        List.of(
            "env",
            "SKEPD_JAVA_OPTS=" + classLoggingOption(log),
            home.resolve("bin/skepd").toString());
    return SkepdProcess.launch(program, Files.createTempDirectory(files, "data"));
  }

  private static List<String> loaded(Path log, String prefix) throws IOException {
    return Files.readAllLines(log).stream().filter(line -> line.contains("] " + prefix)).toList();
  }

  private static String classLoggingOption(Path log) {
    return "-Xlog:class+load:file=" + log;
  }

  private static double cacheHitRatio(Path log) throws IOException {
    List<String> loaded =
        Files.readAllLines(log).stream().filter(line -> line.contains(" source: ")).toList();
    return (double) loaded.stream().filter(line -> line.contains("shared objects file")).count()
        / loaded.size();
  }

  /** Runs a command, asserts that it succeeds, and returns its output. */
  private static String run(List<String> command) throws Exception {
    Path output = Files.createTempFile(files, "output", ".log");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    Process process = builder.start();
    try {
      assertThat(process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as("%s: %s", command, Files.readString(output)).isZero();
      return Files.readString(output);
    } finally {
      process.descendants().forEach(ProcessHandle::destroy);
      process.destroy();
    }
  }
}
