package dev.skep.server.e2e;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import dev.skep.manifests.yaml.YamlWriter;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A temporary copy of a project from {@code src/test/data/compose-projects}.
 *
 * @param directory the directory of the copy, whose name is the name of the project
 * @param variables the environment of both {@code docker compose} and {@code skep}
 */
record ComposeProject(Path directory, Map<String, String> variables) {
  static final Path DATA = Path.of("src/test/data/compose-projects");

  /** The time limit for starting or stopping a project on a busy machine. */
  static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** The keys that a job cannot have, or that refer to services. */
  private static final Set<String> SERVICE_ONLY_KEYS = Set.of("deploy", "restart");

  /** The replacement of some lines of {@code compose.yml}, as skep's error shows it. */
  record Edit(String removed, String added) {}

  /** Returns the names of the projects that are modeled on self-hosted applications. */
  static List<String> applications() throws IOException {
    try (Stream<Path> entries = Files.list(DATA.resolve("applications"))) {
      return entries.map(entry -> entry.getFileName().toString()).sorted().toList();
    }
  }

  /**
   * Copies a project.
   *
   * @param path the project's path below {@link #DATA}
   * @param parent an empty directory
   * @param cluster the cluster whose registry has the project's images
   */
  static ComposeProject copy(String path, Path parent, RealCluster cluster) throws IOException {
    Path directory = parent.resolve(Path.of(path).getFileName());
    Command.of("cp", "-R", DATA.resolve(path).toString(), directory.toString()).run().orThrow();
    // The modes of a checkout depend on the umask.
    Command.of("chmod", "-R", "u=rwX,go=rX", directory.toString()).run().orThrow();
    return new ComposeProject(
        directory,
        Map.of(
            "PATH", System.getenv("PATH"),
            "HOME", Files.createDirectory(parent.resolve("home")).toString(),
            "IMAGES", cluster.image("skep"),
            "ARCHITECTURE", Image.of("any:1").architecture(),
            "HOST_DIRECTORY", Files.createDirectory(parent.resolve("host")).toString()));
  }

  String name() {
    return directory.getFileName().toString();
  }

  /** Returns the directory outside the project that services can mount with an absolute path. */
  Path hostDirectory() {
    return directory.resolveSibling("host");
  }

  /** Returns the variables of the project together with the given ones. */
  Map<String, String> variablesWith(Map<String, String> additional) {
    Map<String, String> all = new HashMap<>(variables);
    all.putAll(additional);
    return all;
  }

  /** Returns the arguments of {@code skep apply} for the files that Docker Compose reads. */
  String[] apply(String... options) {
    List<String> arguments = new ArrayList<>(List.of("apply"));
    arguments.addAll(List.of(options));
    return arguments.toArray(String[]::new);
  }

  /** Runs Docker Compose on the project, with additional environment variables. */
  ExecResult compose(Map<String, String> environment, String... arguments) {
    List<String> prefix =
        List.of("env", "--chdir", directory.toString(), Prerequisites.dockerCompose().toString());
    return Command.of(prefix, arguments).withEnvironment(variablesWith(environment)).run(TIMEOUT);
  }

  /** Returns the enabled services as Docker Compose understands them. */
  Map<String, Tree> services() {
    String model = compose(Map.of(), "config", "--format=json").orThrow().stdout();
    return JsonReader.read(model).at("services").fields();
  }

  /**
   * Returns the contents of {@code edit.diff}, or an empty list if the project runs unchanged. Each
   * paragraph of that file has lines that start with a minus sign, followed by their replacement.
   */
  List<Edit> edits() throws IOException {
    Path file = directory.resolve("edit.diff");
    return Files.exists(file)
        ? Stream.of(Files.readString(file).split("\n\n"))
            .map(hunk -> new Edit(linesOf(hunk, "-"), linesOf(hunk, "+")))
            .toList()
        : List.of();
  }

  private static String linesOf(String hunk, String sign) {
    return String.join(
        "",
        hunk.lines().filter(it -> it.startsWith(sign)).map(it -> it.substring(1) + "\n").toList());
  }

  /** Applies the {@link #edits}. An edit that removes nothing is appended to the file. */
  void edit() throws IOException {
    Path file = directory.resolve("compose.yml");
    String text = Files.readString(file);
    for (Edit edit : edits()) {
      text =
          edit.removed().isEmpty()
              ? text + edit.added()
              : text.replace(edit.removed(), edit.added());
    }
    Files.writeString(file, text);
  }

  /**
   * Rewrites the project so that it has a manual job in place of each service. Services with keys
   * that a job cannot have are removed.
   *
   * @return the names of the jobs
   */
  Set<String> convertToJobs() throws IOException {
    Path path = directory.resolve("compose.yml");
    Mapping file = new YamlReader(new Problems()).read("", Files.readString(path)).orElseThrow();
    Mapping triggers =
        Mapping.empty(file.position()).with("manual", Scalar.bool(file.position(), true));
    Mapping jobs =
        file.mappingOrEmpty("services")
            .withoutMatching(
                (_, service) -> SERVICE_ONLY_KEYS.stream().anyMatch(service.fields()::containsKey))
            .mapValues((_, service) -> ((Mapping) service).with("triggers", triggers));
    Files.writeString(path, YamlWriter.write(file.without("services").with("jobs", jobs)));
    return jobs.names();
  }
}
