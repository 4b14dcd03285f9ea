package dev.skep.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that product code does not search or edit skep's own messages, so that rewording a message
 * cannot change behavior. See "Add a reason" in CONTRIBUTING.md for the alternative.
 */
class MessageMatchingTest {
  private static final Path DASHBOARD = Path.of("src/main/resources/dev/skep/server/dashboard");

  /** The classes that read the output of other programs, by program. */
  private static final Map<String, List<String>> FOREIGN_OUTPUT =
      Map.ofEntries(
          Map.entry(
              "Docker Engine, Swarm and registries",
              List.of(
                  "ConfigErrorClassifier",
                  "ContainerInspection",
                  "DigestResolver",
                  "DockerRuntime",
                  "DockerTaskErrors",
                  "EngineErrors",
                  "OverlayNetworks")),
          Map.entry(
              "the operating system and the JDK",
              List.of("DockerEngine", "Invocation", "TlsFailure", "UnixSocketConnector")),
          Map.entry("skep 0.1.0", List.of("SessionMessage")),
          Map.entry("HAProxy", List.of("MasterSocket", "ServerSync")),
          Map.entry("HTTP clients", List.of("HttpProxy")),
          Map.entry("the SMTP library", List.of("SmtpClient")),
          Map.entry("lego", List.of("LegoOutput")),
          Map.entry("nftables", List.of("HostFirewall", "KernelTable")),
          Map.entry("restic", List.of("ResticOutput")),
          Map.entry("rsync and find", List.of("HostPrograms", "RsyncErrors", "Sandbox")),
          Map.entry("JGit", List.of("GitConnection")),
          Map.entry("Git LFS", List.of("GitAttributes")),
          Map.entry("ssh and the commands that it runs", List.of("HostProvisioner", "RemoteHost")),
          Map.entry(
              "parsing libraries", List.of("CronSchedule", "PolicyProblems", "YamlErrorMessages")));

  /** The classes that do not classify messages, by the purpose of their matches. */
  private static final Map<String, List<String>> OTHER_USES =
      Map.of(
          "removes control characters",
          List.of("BrowserTerminal", "RejectionLogger", "RsyncTransfer"),
          "adds the age to timestamps",
          List.of("HumanDuration"),
          "avoids showing a command twice",
          List.of("HealthView"),
          "makes file paths relative",
          List.of("SourceManifests"),
          "masks IDs, names and times to recognize a repeated error",
          List.of("TaskMessages"),
          "reads a stored identifier that resembles a phrase",
          List.of("CertificateSource", "DiskSpaceWait"));

  private static final String SCRIPT_MESSAGE = "\\b(message|error|waitingOn)";

  /** Matches JavaScript that compares a message with a literal or a constant. */
  private static final Pattern SCRIPT_MATCH =
      Pattern.compile(
          String.join(
              "|",
              SCRIPT_MESSAGE
                  + "\\??\\.(includes|startsWith|endsWith|indexOf|match|search|split|replace(All)?)"
                  + "\\(['\"`/A-Z]",
              SCRIPT_MESSAGE + " [!=]== ['\"`]\\w+ ",
              "\\.(test|exec)\\([\\w.?]*" + SCRIPT_MESSAGE + "\\)"));

  @Test
  void onlyListedClassesSearchOrEditMessages() throws IOException {
    Map<String, List<String>> found = MessageMatchFinder.find(productSources());
    List<String> allowed =
        Stream.of(FOREIGN_OUTPUT, OTHER_USES)
            .flatMap(classes -> classes.values().stream())
            .flatMap(List::stream)
            .toList();
    List<String> unused = allowed.stream().filter(name -> !found.containsKey(name)).toList();
    found.keySet().removeAll(allowed);

    assertThat(found).as("check a reason code or another typed value instead").isEmpty();
    assertThat(unused).as("listed classes that no longer match any text").isEmpty();
  }

  @Test
  void dashboardDoesNotSearchOrEditMessages() throws IOException {
    List<String> found = new ArrayList<>();
    List<Path> scripts = filesIn(DASHBOARD, ".js");
    for (Path script : scripts) {
      Files.readAllLines(script).stream()
          .filter(SCRIPT_MATCH.asPredicate())
          .forEach(line -> found.add(script.getFileName() + ": " + line.strip()));
    }

    assertThat(scripts).isNotEmpty();
    assertThat(found).as("check a reason code or another typed value instead").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "return text.contains(\"which is being\");",
        "return text.startsWith(\"port \");",
        "return text.startsWith(Phrases.VOLUME);",
        "return \"update completed\".equals(text);",
        "return event.message().split(\": \", 2);",
        "return update.message().contains(task.id());",
        "return String.valueOf(e.getMessage()).replace(from, to);",
        "String text = task.waitingOn().toLowerCase(); return PATTERN.matcher(text).find();",
        "return body.at(\"message\").text().endsWith(suffix);",
        "return ids.stream().filter(message::contains);",
        "return switch (text) { case \"no suitable node\" -> 1; default -> 0; };"
      })
  void detectsViolation(String statements) {
    assertThat(findIn(statements)).containsOnlyKeys("Example");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "return reason.is(ReasonCode.NO_SUITABLE_NODE);",
        "return event.reason().equals(\"TaskFailed\");",
        "return before.message().equals(after.message());",
        "return name.startsWith(\"com.docker.\");"
      })
  void acceptsChecksThatDoNotDependOnWording(String statements) {
    assertThat(findIn(statements)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "task.waitingOn?.startsWith('waiting for the health check')",
        "error.message.includes(NO_LEADER)",
        "/no suitable node/.test(service.health.message)",
        "update.message === 'update completed'"
      })
  void detectsViolationInScript(String line) {
    assertThat(line).containsPattern(SCRIPT_MATCH);
  }

  private static Map<String, List<String>> findIn(String statements) {
    return MessageMatchFinder.find(
        Map.of(
            "Example",
            "class Example { Object run() { " + statements + " } }",
            "Phrases",
            "class Phrases { static final String VOLUME = \"waiting for volume\"; }"));
  }

  /**
   * Returns the source code of all shipped classes by name, which {@link LayeringTest} keeps
   * unique.
   */
  private static Map<String, String> productSources() throws IOException {
    Map<String, String> sources = new TreeMap<>();
    try (Stream<Path> modules = Files.list(Path.of(".."))) {
      for (Path module : modules.toList()) {
        Path root = module.resolve("src/main/java");
        if (Files.isDirectory(root)) {
          for (Path file : filesIn(root, ".java")) {
            sources.put(file.getFileName().toString().replace(".java", ""), Files.readString(file));
          }
        }
      }
    }
    sources.remove("package-info");
    return sources;
  }

  private static List<Path> filesIn(Path directory, String extension) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(extension)).toList();
    }
  }
}
