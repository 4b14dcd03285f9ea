package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.value.SkepVersion;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.testbed.Engines;
import dev.skep.testbed.HostedAcmeServer;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Unpacks, copies and runs the release tarball. The tarball is assembled from the current build, in
 * the directory {@code -Dskep.dist.output} if later steps need it. Every program runs in a mount
 * namespace that hides the directory in which the tarball was built, so the test requires root.
 */
class DistributionIT {
  /**
   * Timeout in seconds for commands and waits. It must cover assembling the tarball, which takes a
   * minute, or several on a busy machine.
   */
  private static final int TIMEOUT_SECONDS = 1200;

  private static final double MIN_CACHE_HIT_RATIO = 0.9;

  /** Matches a warning or error that the JVM prints, as opposed to a line of the daemon log. */
  private static final String JVM_MESSAGE =
      "\\[(warning|error) *]|\\[(aot|cds)|VM warning|WARNING: |SLF4J";

  private static final String API_JAR = "skep-api-" + SkepVersion.current() + ".jar";

  @TempDir private static Path files;
  private static Path unpacked;
  private static Path buildDirectory;

  @BeforeAll
  static void unpack() throws Exception {
    Path assembled = Path.of(System.getProperty("skep.dist.output", files + "/assembled"));
    run(List.of("../packaging/assemble", assembled.toString()));
    String tarball = assembled.resolve("skep.tar.gz").toString();
    buildDirectory = assembled.toRealPath().resolve("skep");
    Path parent = Files.createDirectory(files.resolve("install path"));
    run(List.of("tar", "-xzf", tarball, "-C", parent.toString()));
    unpacked = Files.createSymbolicLink(files.resolve("current"), parent.resolve("skep"));
    // One test runs the CLI as an unprivileged user.
    Files.setPosixFilePermissions(files, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  @Test
  void cachesWorkerClassesAndLoadsNoUnusedLibraries() throws Exception {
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
      assertThat(List.of(manager.log(), worker.log()))
          .allSatisfy(log -> assertThat(log).doesNotContainPattern(JVM_MESSAGE));

      // Other tests run the CLI in-process, so check the real process and its exit code here.
      String socket = "--socket=" + manager.socket;
      Path cliClassLog = cliClassLog(unpacked, "service", "ls", socket);
      assertThat(cacheHitRatio(cliClassLog)).isGreaterThan(MIN_CACHE_HIT_RATIO);
      assertThat(loaded(cliClassLog, "com.networknt.")).isEmpty();
      assertThat(run(skep(unpacked, "swarm", "init", socket), 1))
          .contains("already part of a swarm");

      assertThat(
              run(
                  List.of(
                      "env", "JAVA_TOOL_OPTIONS=-Xlog:gc", unpacked + "/bin/skep", "--version")))
          .as("JVM log messages in the output")
          .doesNotContain("Using Serial");
      String token = manager.skep("token", "create", "cli", "--role=viewer").orThrow().text();
      assertThat(loaded(cliClassLog, "sun.security.ssl.")).isEmpty();
      assertHttpsStartsQuickly(manager.listen, token);
      assertPortableCliWorks(socket, manager.listen, token);
    }
    assertThat(loaded(workerClassLog, "io.atomix.")).isEmpty();
    assertThat(loaded(workerClassLog, "dev.skep.controllers.runtime.")).isEmpty();
    for (Path log : List.of(managerClassLog, workerClassLog)) {
      assertThat(loaded(log, "org.eclipse.jgit.")).as("Git classes without a source").isEmpty();
      assertThat(loaded(log, "org.apache.sshd.")).as("SSH classes without a source").isEmpty();
      assertThat(loaded(log, "org.shredzone.")).as("ACME classes without a route").isEmpty();
      assertThat(loaded(log, "org.jose4j.")).as("JWT classes without a provider").isEmpty();
      assertThat(loaded(log, "dev.skep.server.leader.identity.Provider"))
          .as("the client for identity providers")
          .isEmpty();
      assertThat(loaded(log, "dev.skep.server.ops.identity.SignIn")).as("sign-ins").isEmpty();
      assertThat(loaded(log, "org.bouncycastle.jce.provider."))
          .as("an unused security provider")
          .isEmpty();
    }
    assertThat(loaded(managerClassLog, "com.fasterxml.jackson.core."))
        .as("classes of a second JSON library")
        .isEmpty();

    assertThat(cacheHitRatio(workerClassLog)).isGreaterThan(MIN_CACHE_HIT_RATIO);
  }

  private static void assertHttpsStartsQuickly(String address, String token) throws Exception {
    Path log = files.resolve("https.classes");
    String options = "JAVA_TOOL_OPTIONS=" + classLoggingOption(log);
    List<String> skep = List.of("env", "XDG_CONFIG_HOME=" + files, options, unpacked + "/bin/skep");
    Command.of(skep, "context", "create", "remote", "-H", "https://" + address, "--token-stdin")
        .withInput(token)
        .run()
        .orThrow();
    Command.of(skep, "context", "use", "remote").run().orThrow();

    assertThat(Command.of(skep, "node", "ls").run().orThrow().stderr()).doesNotContain("warning");
    assertThat(Files.readAllLines(log))
        .anyMatch(line -> line.contains("NativeChaCha20 source: shared objects file"))
        .as("the JDK's table for P-256")
        .noneMatch(line -> line.contains("Secp256R1GeneratorMontgomeryMultiplier"));
  }

  /** Unpacks skep-cli.zip, and runs its launcher through a relative symbolic link. */
  private static void assertPortableCliWorks(String socket, String address, String token)
      throws Exception {
    Path directory = files.resolve("my laptop");
    run(List.of("../packaging/assemble-cli", directory.toString()));
    try (ZipFile zip = ZipFile.builder().setPath(directory.resolve("skep-cli.zip")).get()) {
      for (var entry : Collections.list(zip.getEntries())) {
        Path file = directory.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip.getInputStream(entry), file);
        Files.setAttribute(file, "unix:mode", entry.getUnixMode());
      }
    }
    String skep =
        Files.createSymbolicLink(directory.resolve("skep"), Path.of("skep-cli/bin/skep"))
            .toString();

    assertThat(run(List.of(skep, "service", "ls", socket)))
        .contains("all_web")
        .doesNotContainPattern(JVM_MESSAGE);
    assertThat(
            run(
                List.of(
                    "env", "SKEP_TOKEN=" + token, skep, "node", "ls", "-H", "https://" + address)))
        .contains("Leader")
        .doesNotContain("warning");
    assertThat(run(List.of("env", "JAVA_HOME=/missing", skep), 1)).contains("requires Java 25");
    assertThat(directory.resolve("skep-cli/bin/skep.cmd")).content().startsWith("@echo off\r\n");
  }

  /** Checks that the release's runtime image and libraries include all that Git sources need. */
  @Test
  @Tag("slow")
  void deploysFromGit() throws Exception {
    GitOpsScenario.run(
        Files.createDirectory(files.resolve("gitops")),
        arguments ->
            Command.of(skep(unpacked), arguments.toArray(String[]::new))
                .run(Duration.ofSeconds(TIMEOUT_SECONDS)),
        isolated(unpacked.resolve("bin/skepd").toString()),
        3);
  }

  /** Checks that the release's runtime image and libraries include all that ACME needs. */
  @Test
  void ordersCertificateFromAcmeServer() throws Exception {
    try (SkepdProcess daemon = launch(unpacked, files.resolve("acme.classes"));
        TestBed bed = TestBed.builder(files.resolve("bed")).hosts(1).engines(Engines.NONE).start();
        HostedAcmeServer acme =
            HostedAcmeServer.start(
                bed.host(1), Duration.ofDays(90), Map.of("PEBBLE_VA_ALWAYS_VALID", "1"))) {
      await().atMost(TIMEOUT_SECONDS, TimeUnit.SECONDS).until(daemon::isReady);
      daemon.init();
      Path ingress =
          Files.writeString(
              files.resolve("ingress.yml"),
              """
              apiVersion: skep.dev/v1
              kind: Ingress
              metadata: {name: default}
              spec:
                acme:
                  selfCheck: false
                  directory: %s
                  ca: |
              %s
              """
                  .formatted(acme.directory(), acme.serverCertificate().indent(6)));
      run(skep(unpacked, "apply", "-f", ingress.toString(), "--socket=" + daemon.socket));

      daemon.apply("shop", "services: {web: {image: web, x-skep: {routes: [shop.example.com]}}}");

      RouteView route =
          await()
              .atMost(2, TimeUnit.MINUTES)
              .until(
                  () -> daemon.api.list("/routes", RouteView.class).getFirst(),
                  view -> !view.state().equals("pending"));
      assertThat(route.issuer()).as("%s%n%s", route, daemon.log()).contains("Pebble");
    }
  }

  @Test
  void picocliIsCachedDespiteJava5Bytecode() throws Exception {
    assertThat(loaded(cliClassLog(unpacked, "--help"), "picocli.CommandLine "))
        .singleElement()
        .asString()
        .contains("shared objects file");
  }

  @Test
  void cliReadsAnnotationsWithoutProxyClasses() throws Exception {
    for (String line : List.of("--version", "--help", "node ls --help", "context ls")) {
      assertThat(Files.readAllLines(cliClassLog(unpacked, line.split(" "))))
          .as(line)
          .anyMatch(loaded -> loaded.contains("CommandSpecReader source: shared objects file"))
          .noneMatch(loaded -> loaded.contains("__dynamic_proxy__"));
    }
  }

  @Test
  void cliLoadsSchemaLibraryOnlyForSkepDocuments() throws Exception {
    Path compose = Files.writeString(files.resolve("stack.yml"), "services: {web: {image: web}}");
    String document = unpacked.resolve("examples/cluster/nodes.yml").toString();

    assertThat(
            loaded(cliClassLog(unpacked, "validate", "-f", compose.toString()), "com.networknt."))
        .isEmpty();
    assertThat(loaded(cliClassLog(unpacked, "validate", "-f", document), "com.networknt."))
        .isNotEmpty();
  }

  @Test
  void omitsTrustStoreOfBuildMachine() {
    assertThat(unpacked.resolve("runtime/lib/security/cacerts")).doesNotExist();
  }

  @Test
  void includesSchemasForEditors() {
    assertThat(unpacked.resolve("schemas/manifest.schema.json")).isNotEmptyFile();
  }

  @Test
  void launcherWorksThroughLinksToFileAndDirectory() throws Exception {
    Path home = Files.createDirectory(files.resolve("links"));
    Files.createSymbolicLink(home.resolve("bin"), unpacked.resolve("bin"));
    Path link = Files.createSymbolicLink(home.resolve("skep"), unpacked.resolve("bin/skep"));

    assertThat(cliCacheHitRatio(home)).isGreaterThan(MIN_CACHE_HIT_RATIO);
    assertThat(run(isolated(link.toString(), "--help"))).contains("Usage");
  }

  @Test
  @Tag("slow")
  void copyWithoutTimestampsUsesCacheAfterUserWithWriteAccessRunsIt() throws Exception {
    Path copy = copyWithoutTimestamps("copy");
    List<String> asNobody =
        isolated(
            "setpriv",
            "--reuid=65534",
            "--regid=65534",
            "--clear-groups",
            copy.resolve("bin/skep").toString(),
            "version",
            "--socket=/nonexistent");

    assertThat(run(asNobody))
        .contains("Startup is slow")
        .contains("preserve timestamps when copying (cp -a)");
    assertThat(daemonCacheHitRatio(copy)).isGreaterThan(MIN_CACHE_HIT_RATIO);
    assertThat(cliCacheHitRatio(copy)).isGreaterThan(MIN_CACHE_HIT_RATIO);
    assertThat(run(asNobody)).doesNotContain("Startup is slow");
  }

  @Test
  @Tag("slow")
  void modifiedJarOfSameSizeDisablesCache() throws Exception {
    Path copy = copyWithoutTimestamps("patched");
    Path jar = copy.resolve("lib").resolve(API_JAR);
    byte[] content = Files.readAllBytes(jar);
    // Change the timestamp of the first entry, which does not affect the classes.
    content[10] ^= 2;
    Files.write(jar, content);

    assertThat(run(skep(copy, "version", "--socket=/nonexistent")))
        .contains("Startup is slow")
        .contains("reinstall skep");
    assertThat(cliCacheHitRatio(copy)).isZero();
    assertThat(daemonCacheHitRatio(copy)).isZero();
  }

  private static Path copyWithoutTimestamps(String name) throws Exception {
    Path copy = files.resolve(name);
    run(List.of("cp", "-r", unpacked.toRealPath().toString(), copy.toString()));
    return copy;
  }

  /** Wraps a command so that the build directory is empty and the unpacked release is read-only. */
  private static List<String> isolated(String... command) {
    String script =
        """
        if [ -d "$1" ]; then mount -t tmpfs hidden "$1"; fi
        mount --bind -o ro "$2" "$2"
        shift 2
        exec "$@"
        """;
    Stream<String> wrapper =
        Stream.of("unshare", "--mount", "sh", "-ec", script, "sh", buildDirectory, unpacked)
            .map(Object::toString);
    return Stream.concat(wrapper, Stream.of(command)).toList();
  }

  private static List<String> skep(Path home, String... arguments) {
    return Stream.concat(
            isolated(home.resolve("bin/skep").toString()).stream(), Stream.of(arguments))
        .toList();
  }

  /** Returns the fraction of classes that {@code skep version} loads from the class cache. */
  private static double cliCacheHitRatio(Path home) throws Exception {
    return cacheHitRatio(cliClassLog(home, "version", "--socket=/nonexistent"));
  }

  private static Path cliClassLog(Path home, String... arguments) throws Exception {
    Path log = Files.createTempFile(files, "command", ".classes");
    List<String> command =
        new ArrayList<>(List.of("env", "JAVA_TOOL_OPTIONS=" + classLoggingOption(log)));
    command.addAll(skep(home, arguments));
    assertThat(run(command)).doesNotContainPattern(JVM_MESSAGE);
    return log;
  }

  /** Returns the fraction of classes that skepd loads from the class cache during startup. */
  private static double daemonCacheHitRatio(Path home) throws Exception {
    Path log = Files.createTempFile(files, "daemon", ".classes");
    try (SkepdProcess daemon = launch(home, log)) {
      await().atMost(TIMEOUT_SECONDS, TimeUnit.SECONDS).until(daemon::isReady);
      assertThat(daemon.log()).doesNotContain("ERROR").doesNotContainPattern(JVM_MESSAGE);
    }
    return cacheHitRatio(log);
  }

  /** Starts a daemon that logs the classes it loads. */
  private static SkepdProcess launch(Path home, Path log) throws IOException {
    List<String> program =
        isolated(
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
    return run(command, 0);
  }

  private static String run(List<String> command, int exitCode) throws Exception {
    Path output = Files.createTempFile(files, "output", ".log");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    Process process = builder.start();
    try {
      assertThat(process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue())
          .as("%s: %s", command, Files.readString(output))
          .isEqualTo(exitCode);
      return Files.readString(output);
    } finally {
      process.descendants().forEach(ProcessHandle::destroy);
      process.destroy();
    }
  }
}
