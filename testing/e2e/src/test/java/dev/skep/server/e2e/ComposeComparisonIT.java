package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.Tree;
import dev.skep.server.InProcessCli;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Starts each project with {@code docker compose up}, and then with {@code skep apply} on the same
 * engine. Each difference must be one of the {@link ComposeDifferences}, and each of those must
 * occur.
 */
@Tag("scenario")
class ComposeComparisonIT {
  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(1, Engines.NEWEST);

  /** The number of runs from which a service counts as restarting without a limit. */
  private static final int MANY_RUNS = 3;

  private static final String ENGINE_ERROR = "Error response from daemon: ";

  /** The projects that have not been compared. Only a complete run can detect a stale row. */
  private static final Set<String> REMAINING =
      new HashSet<>(Set.of("containers", "services", "exits", "failures", "names", "directories"));

  private static ComposeDifferences differences;
  private static RealCluster cluster;
  private static Host host;

  @TempDir private Path directory;

  @SuppressWarnings("NullAway.Init") // Each test starts by opening a project.
  private ComposeProject project;

  private Map<String, Tree> services = Map.of();
  private final List<String> unlisted = new ArrayList<>();

  @BeforeAll
  static void prepare() throws IOException {
    differences = new ComposeDifferences();
    REMAINING.addAll(ComposeProject.applications());
    cluster = CLUSTER.get();
    host = cluster.host(1);
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    String image = cluster.image("skep/entrypoint:1");
    String base = docker("create", cluster.image("skep/pause:1")).getFirst();
    docker("commit", "-c", "ENTRYPOINT [\"false\"]", "-c", "CMD [\"skep-pause\"]", base, image);
    docker("push", image);
    docker("rm", base);
  }

  @AfterEach
  void cleanUp() {
    removeStack();
    removeProject();
  }

  @AfterAll
  static void everyListedDifferenceOccurred() {
    if (REMAINING.isEmpty()) {
      assertThat(differences.findStale()).as("listed, but not observed").isEmpty();
    }
  }

  @Test
  void containersAndJobsHaveTheSameSettings() throws IOException {
    open("keys/containers");
    createExternalVolume();
    Map<String, String> expected = observeCompose();
    createExternalVolume();
    cluster.await("the volume", () -> skep("volume", "ls").stdout().contains("existing"));
    compare(project.name(), expected, observeSkep());

    runAsJobs();
    cluster.await(
        "the jobs to run",
        () -> services.keySet().stream().allMatch(job -> hasTask(job, "Running")));
    compare("jobs", expected, observeTasks());
    assertNoUnlistedDifference();
  }

  private static void createExternalVolume() {
    docker("run", "--rm", "-v", "existing:/v", cluster.image("skep/pause:1"), "mkdir", "/v/part");
  }

  @Test
  void servicesHaveTheSameNamesPortsAndReplicas() throws IOException {
    open("keys/services");
    // External links refer to a running container on one of the project's networks.
    compose("up", "--no-start").orThrow();
    String pause = cluster.image("skep/pause:1");
    docker("run", "-d", "--name=standalone", "--network=services_front", pause);
    Map<String, String> expected = observeCompose();
    compare(project.name(), expected, observeSkep("--build"));
    assertNoUnlistedDifference();
  }

  @ParameterizedTest
  @MethodSource("dev.skep.server.e2e.ComposeProject#applications")
  void applicationRunsInTheSameWay(String name) throws IOException {
    open("applications/" + name);
    Map<String, String> expected = observeCompose();
    compare(name, expected, observeSkep());
    assertNoUnlistedDifference();
  }

  @ParameterizedTest
  @ValueSource(strings = {"names", "duplicates", "selection", "directories"})
  void formThatDockerStackRejectsRunsInTheSameWay(String name) throws IOException {
    open("forms/" + name);
    Map<String, String> expected = observeCompose();
    // The containers may have written to the project.
    project =
        ComposeProject.copy(
            "forms/" + name, Files.createDirectory(directory.resolve("second")), cluster);
    compare(name, expected, observeSkep("--warnings-as-errors"));
    assertNoUnlistedDifference();
  }

  @Test
  void formsOfRestartSettingsHaveTheSameEffect() throws IOException {
    open("forms/restarts");
    compareRuns();
    assertNoUnlistedDifference();
  }

  /** Compares how often the services run, and returns the result of Docker Compose. */
  private Map<String, String> compareRuns() {
    compose("up", "--detach").orThrow();
    Map<String, String> expected =
        observeRuns(service -> {
          String state =
              compose("ps", "--all", "--format={{.State}} {{.Health}}", service).orThrow().text();
          return state.startsWith("exited") || state.equals("running unhealthy");
        });
    removeProject();
    apply();
    compare(project.name(), expected, observeRuns(this::hasFinished));
    return expected;
  }

  @Test
  void sameContainersAndJobsRunAgainAfterAnExit() throws IOException {
    open("keys/exits");
    Map<String, String> expected = compareRuns();

    runAsJobs();
    expected.keySet().removeIf(aspect -> !services.containsKey(aspect.split(":")[0]));
    compare("jobs", expected, observeRuns(this::hasFinished));
    assertNoUnlistedDifference();
  }

  /** Returns how often each service ran, and the data that its second run found. */
  private Map<String, String> observeRuns(Predicate<String> hasFinished) {
    Map<String, String> observed = new TreeMap<>();
    for (String service : services.keySet()) {
      cluster.await(
          service + " to finish or restart",
          () -> runsOf(service).size() >= MANY_RUNS || hasFinished.test(service));
      List<String> runs = runsOf(service);
      observed.put(service + ": runs", runs.size() >= MANY_RUNS ? "many" : "" + runs.size());
      if (runs.size() > 1 && !runs.get(1).isEmpty()) {
        observed.put(service + ": kept", runs.get(1));
      }
    }
    return observed;
  }

  private List<String> runsOf(String service) {
    Path file = project.hostDirectory().resolve(service);
    try {
      return Files.exists(file) ? Files.readAllLines(file) : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean hasFinished(String service) {
    List<String> tasks = tasks(service, "{{.DesiredState}} {{.CurrentState}}");
    return !tasks.isEmpty()
        && tasks.stream().allMatch(it -> it.matches("(Shutdown|Complete) (Complete|Failed).*"));
  }

  @Test
  void sameSettingsPreventAStart() throws IOException {
    open("keys/failures");
    Map<String, String> expected = new TreeMap<>();
    for (String service : services.keySet()) {
      ExecResult up = compose("up", "--detach", service);
      String error = up.stderr().strip().lines().reduce("", (_, last) -> last);
      expected.put(service + ": start", up.succeeded() ? "runs" : engineError(error));
    }
    removeProject();

    assertThat(skep(project.apply()).stderr()).contains("external volume missing", "--force");
    apply("--force");
    Map<String, String> actual = new TreeMap<>();
    for (String service : services.keySet()) {
      cluster.await(service + " to start or fail", () -> !outcomeOf(service).isEmpty());
      String outcome = outcomeOf(service);
      String composeOutcome = expected.get(service + ": start");
      // skep adds context to the engine's error.
      actual.put(service + ": start", outcome.contains(composeOutcome) ? composeOutcome : outcome);
    }
    compare(project.name(), expected, actual);
    assertNoUnlistedDifference();
  }

  /** Returns the error of a service's first task, "runs", or an empty string while it starts. */
  private String outcomeOf(String service) {
    List<String> tasks = tasks(service, "{{.CurrentState}}|{{.Error}}");
    return tasks.stream()
        .filter(task -> task.matches("Running.*|(Failed|Rejected|Pending).*\\|.+"))
        .map(task -> task.startsWith("Running") ? "runs" : engineError(task.split("\\|", 2)[1]))
        .findFirst()
        .orElse("");
  }

  private static String engineError(String message) {
    return message.replaceFirst(".*" + ENGINE_ERROR, "").replaceAll("[0-9a-f]{64}", "ID");
  }

  /** Follows the guide: the stack uses the data that the project left in its named volume. */
  @Test
  void stackTakesOverTheVolumesOfTheProject() throws IOException {
    open("applications/passwords");
    compose("up", "--wait").orThrow();
    compose("exec", "-T", "vault", "sh", "-c", "echo kept > /data/file").orThrow();
    compose("down").orThrow();

    apply("--wait");

    assertThat(skep("exec", "passwords_vault", "cat", "/data/file").orThrow().text())
        .isEqualTo("kept");
  }

  private void open(String path) throws IOException {
    project = ComposeProject.copy(path, directory, cluster);
    project.edit();
    services = project.services();
  }

  private Map<String, String> observeCompose() throws IOException {
    compose("up", "--wait").orThrow();
    Map<String, String> observed =
        observe(service -> "com.docker.compose.service=" + service, Map.of());
    removeProject();
    return observed;
  }

  private Map<String, String> observeSkep(String... options) throws IOException {
    List<String> all = new ArrayList<>(List.of(options));
    all.add("--wait");
    apply(all.toArray(String[]::new));
    return observeTasks();
  }

  private Map<String, String> observeTasks() throws IOException {
    Map<String, String> virtualIps = new HashMap<>();
    for (String service : services.keySet()) {
      String format = "--format={{range .Endpoint.VirtualIPs}}{{println .Addr}}{{end}}";
      host.docker(RealCluster.socket(host), "service", "inspect", format, nameOf(service))
          .orThrow()
          .text()
          .lines()
          .forEach(address -> virtualIps.put(address.replaceFirst("/.*", ""), service));
    }
    return observe(service -> "com.docker.swarm.service.name=" + nameOf(service), virtualIps);
  }

  private Map<String, String> observe(
      Function<String, String> label, Map<String, String> virtualIps) throws IOException {
    Map<String, List<String>> containers = new TreeMap<>();
    for (String service : services.keySet()) {
      containers.put(service, docker("ps", "--quiet", "--filter=label=" + label.apply(service)));
    }
    return ContainerObserver.observe(host, project.name(), services, containers, virtualIps);
  }

  /** Replaces the stack with one that has the same definitions as jobs, and starts them. */
  private void runAsJobs() throws IOException {
    removeStack();
    Set<String> jobs = project.convertToJobs();
    services = new TreeMap<>(services);
    services.keySet().retainAll(jobs);
    apply();
    jobs.forEach(job -> skep("job", "run", nameOf(job)).orThrow());
  }

  private void compare(String name, Map<String, String> compose, Map<String, String> skep) {
    assertThat(compose).isNotEmpty();
    unlisted.addAll(differences.findUnlisted(name, compose, skep));
  }

  private void assertNoUnlistedDifference() {
    REMAINING.remove(project.name());
    assertThat(unlisted).as("observed, but not listed").isEmpty();
  }

  private void apply(String... options) {
    ExecResult applied = skep(project.apply(options)).orThrow();
    differences.recordWarnings(applied.stderr());
  }

  private void removeStack() {
    if (skep("stack", "ls", "--format", "{{.Name}}").orThrow().text().contains(project.name())) {
      skep("stack", "rm", "--purge", project.name()).orThrow();
    }
    String label = "--filter=label=com.docker.swarm.service.name";
    cluster.await(
        "the stack's containers and networks to be removed",
        () ->
            docker("ps", "--all", "--quiet", label).isEmpty()
                && docker("network", "ls", "--format={{.Name}}").stream()
                    .noneMatch(name -> name.startsWith(project.name() + "_") && !isCompose(name)));
    emptyHostDirectory();
  }

  private static boolean isCompose(String network) {
    return host.docker("network", "inspect", network).stdout().contains("com.docker.compose");
  }

  private void removeProject() {
    docker("ps", "--all", "--quiet").forEach(id -> docker("rm", "--force", "--volumes", id));
    docker("network", "prune", "--force", "--filter=label=com.docker.compose.project");
    docker("volume", "ls", "--quiet").forEach(volume -> docker("volume", "rm", "-f", volume));
    // A task waits for the data of a volume that its node still listed when it was assigned.
    cluster.await(
        "the node to report the removal of the volumes",
        () -> !skep("volume", "ls", "--quiet").orThrow().text().contains(project.name() + "_"));
    emptyHostDirectory();
  }

  private void emptyHostDirectory() {
    Command.of("find", project.hostDirectory().toString(), "-mindepth", "1", "-delete")
        .run()
        .orThrow();
  }

  private String nameOf(String service) {
    return project.name() + "_" + service.replace('.', '-');
  }

  private boolean hasTask(String service, String state) {
    return tasks(service, "{{.CurrentState}}").stream().anyMatch(it -> it.startsWith(state));
  }

  private List<String> tasks(String service, String format) {
    return host.docker(
            RealCluster.socket(host),
            "service",
            "ps",
            "--no-trunc",
            "--format=" + format,
            nameOf(service))
        .orThrow()
        .text()
        .lines()
        .toList();
  }

  private ExecResult compose(String... arguments) {
    return project.compose(engineVariables(), arguments);
  }

  private ExecResult skep(String... arguments) {
    Map<String, String> variables = project.variablesWith(engineVariables());
    variables.put("SKEP_SOCKET", RealCluster.socket(host).toString());
    return new InProcessCli(project.directory(), variables).run(arguments);
  }

  /** Both tools build with the engine's classic builder, which needs no CLI plugin. */
  private static Map<String, String> engineVariables() {
    return Map.of("DOCKER_HOST", "unix://" + host.dockerSocket(), "DOCKER_BUILDKIT", "0");
  }

  private static List<String> docker(String... arguments) {
    return host.docker(arguments).orThrow().text().lines().toList();
  }
}
