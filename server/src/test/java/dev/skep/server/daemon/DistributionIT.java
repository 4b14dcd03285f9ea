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
 * The tarball that is released: assembled from this build, or the one that {@code -Dskep.tarball}
 * names; unpacked, copied about and run.
 */
class DistributionIT {
  /** Assembling takes a minute, on a busy machine many. */
  private static final int PATIENCE_SECONDS = 1200;

  private static final double NEARLY_ALL = 0.9;
  private static final String API = "skep-api-0.1.0-SNAPSHOT.jar";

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
    // For the user who is not root.
    Files.setPosixFilePermissions(files, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  @Test
  void bothProgramsFindTheirClassesReady() throws Exception {
    assertThat(cachedByCommand(unpacked)).isGreaterThan(NEARLY_ALL);
    assertThat(cachedByDaemon(unpacked)).isGreaterThan(NEARLY_ALL);
  }

  @Test
  void aWorkerLoadsNothingOfTheStoreOrTheControllersAndAManagerFindsThemReady() throws Exception {
    Path ofManager = files.resolve("manager.classes");
    Path ofWorker = files.resolve("worker.classes");
    try (SkepdProcess manager = launch(unpacked, ofManager);
        SkepdProcess worker = launch(unpacked, ofWorker)) {
      await()
          .atMost(PATIENCE_SECONDS, TimeUnit.SECONDS)
          .until(() -> manager.serves() && worker.serves());
      manager.init();
      worker.join(manager, "worker");
      manager.apply("all", "services: {web: {image: web, deploy: {mode: global}}}");
      await().atMost(PATIENCE_SECONDS, TimeUnit.SECONDS).until(() -> manager.running() == 2);
    }
    assertThat(loaded(ofWorker, "io.atomix.")).isEmpty();
    assertThat(loaded(ofWorker, "dev.skep.controllers.driver.")).isEmpty();
    assertThat(loaded(ofManager, "com.fasterxml.jackson.core."))
        .as("a second JSON library")
        .isEmpty();
    assertThat(cached(ofWorker)).isGreaterThan(NEARLY_ALL);
    assertThat(cached(ofManager)).isGreaterThan(NEARLY_ALL);
  }

  @Test
  void theParserOfTheCommandLineIsReadyAlthoughItWasBuiltForJava5() throws Exception {
    assertThat(loaded(classesOfCommand(unpacked), "picocli.CommandLine "))
        .singleElement()
        .asString()
        .contains("shared objects file");
  }

  @Test
  void aCopyThatLostTheTimesOfFilesFindsThemAgain() throws Exception {
    Path copy = copyWithoutTimes("copy");

    assertThat(cachedByDaemon(copy)).isGreaterThan(NEARLY_ALL);
    assertThat(cachedByCommand(copy)).isGreaterThan(NEARLY_ALL);
  }

  @Test
  void whoMayNotWriteThereIsToldWhatToDo() throws Exception {
    Path copy = copyWithoutTimes("foreign");
    List<String> nobody = List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups");

    String told = run(Stream.concat(nobody.stream(), version(copy).stream()).toList());

    assertThat(told).contains("Starts slowly").contains("copy with times (cp -a)");
    assertThat(run(version(copy))).doesNotContain("Starts slowly");
    assertThat(run(Stream.concat(nobody.stream(), version(copy).stream()).toList()))
        .doesNotContain("Starts slowly");
  }

  @Test
  void anotherJarNeverMeetsTheOldCacheEvenIfItIsAsLarge() throws Exception {
    Path copy = copyWithoutTimes("patched");
    Path jar = copy.resolve("lib").resolve(API);
    byte[] content = Files.readAllBytes(jar);
    // The time of the first entry, which says nothing about the classes.
    content[10] ^= 2;
    Files.write(jar, content);

    assertThat(run(version(copy))).contains("Starts slowly").contains("install it anew");
    assertThat(cachedByCommand(copy)).isZero();
    assertThat(cachedByDaemon(copy)).isZero();
  }

  /** The command line as a process; other tests run it in their own. */
  @Test
  void theCommandFindsItsDaemonAndItsExitCodeSaysWhatBecameOfIt() throws Exception {
    List<String> program = List.of(unpacked.resolve("bin/skepd").toString());
    Path data = Files.createTempDirectory(files, "data");
    try (SkepdProcess daemon = SkepdProcess.launch(program, data)) {
      await().atMost(PATIENCE_SECONDS, TimeUnit.SECONDS).until(daemon::serves);
      String skep = "SKEP_SOCKET=" + daemon.api.socket() + " " + unpacked.resolve("bin/skep");
      String script =
          "%1$s swarm init --advertise-addr 127.0.0.1 > first && ! %1$s swarm init 2> second"
              .formatted(skep);

      run(List.of("sh", "-c", "cd " + data + " && " + script));

      assertThat(data.resolve("first")).content().contains("is now a manager");
      assertThat(data.resolve("second")).content().contains("already part of a swarm");
    }
  }

  private static Path copyWithoutTimes(String name) throws Exception {
    Path copy = files.resolve(name);
    run(List.of("cp", "-r", unpacked.toString(), copy.toString()));
    return copy;
  }

  private static List<String> version(Path home) {
    return List.of(home.resolve("bin/skep").toString(), "version", "--socket", "/nonexistent");
  }

  /** Which part of the classes that {@code skep version} loads comes from its cache. */
  private static double cachedByCommand(Path home) throws Exception {
    return cached(classesOfCommand(home));
  }

  private static Path classesOfCommand(Path home) throws Exception {
    Path log = Files.createTempFile(files, "command", ".classes");
    List<String> command = new ArrayList<>(List.of("env", "JAVA_TOOL_OPTIONS=" + logging(log)));
    command.addAll(version(home));
    run(command);
    return log;
  }

  /** Which part of the classes that skepd loads until it serves comes from its cache. */
  private static double cachedByDaemon(Path home) throws Exception {
    Path log = Files.createTempFile(files, "daemon", ".classes");
    try (SkepdProcess daemon = launch(home, log)) {
      await().atMost(PATIENCE_SECONDS, TimeUnit.SECONDS).until(daemon::serves);
      assertThat(daemon.log()).doesNotContain("ERROR").doesNotContain("[aot", "[cds");
    }
    return cached(log);
  }

  /** A daemon that writes down which classes it loads. */
  private static SkepdProcess launch(Path home, Path log) throws IOException {
    List<String> program =
        List.of("env", "SKEPD_JAVA_OPTS=" + logging(log), home.resolve("bin/skepd").toString());
    return SkepdProcess.launch(program, Files.createTempDirectory(files, "data"));
  }

  private static List<String> loaded(Path log, String prefix) throws IOException {
    return Files.readAllLines(log).stream().filter(line -> line.contains("] " + prefix)).toList();
  }

  private static String logging(Path log) {
    return "-Xlog:class+load:file=" + log;
  }

  private static double cached(Path log) throws IOException {
    List<String> loaded =
        Files.readAllLines(log).stream().filter(line -> line.contains(" source: ")).toList();
    return (double) loaded.stream().filter(line -> line.contains("shared objects file")).count()
        / loaded.size();
  }

  /** Returns what it printed. */
  private static String run(List<String> command) throws Exception {
    Path output = Files.createTempFile(files, "output", ".log");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    Process process = builder.start();
    try {
      assertThat(process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as("%s: %s", command, Files.readString(output)).isZero();
      return Files.readString(output);
    } finally {
      process.descendants().forEach(ProcessHandle::destroy);
      process.destroy();
    }
  }
}
