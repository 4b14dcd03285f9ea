package dev.skep.manifests.swarmimport;

import dev.skep.api.Bytes;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.validation.rules.ConstraintSyntax;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.kinds.DocumentWriter;
import dev.skep.manifests.yaml.YamlWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Generates the output directory of a Swarm import. It contains a subdirectory with a Compose file
 * for each stack, documents for the resources that belong to no stack, and {@value #REPORT}. The
 * directory can be applied without changes.
 */
public final class ImportDirectory {
  /**
   * Name of the report file, which lists the settings that were not imported and the remaining
   * manual steps.
   */
  public static final String REPORT = "REPORT.md";

  /** Name of the stack into which standalone services are imported. */
  private static final String STANDALONE_STACK = "single";

  private static final String STACK_FILE = "/stack.yml";

  private final SwarmSnapshot swarm;
  private final ImportReport report = new ImportReport();
  private final SortedMap<String, Bytes> files = new TreeMap<>();

  private ImportDirectory(SwarmSnapshot swarm) {
    this.swarm = swarm;
  }

  /** Returns the contents of the generated files, keyed by path within the directory. */
  public static SortedMap<String, Bytes> of(SwarmSnapshot swarm) {
    ImportDirectory directory = new ImportDirectory(swarm);
    directory.stacks();
    directory.networks();
    directory.configs();
    directory.nodes();
    directory.roles();
    directory.secrets();
    directory.files.put(REPORT, Bytes.utf8(directory.report.text()));
    return directory.files;
  }

  private void stacks() {
    SortedMap<String, List<Tree>> stacks =
        swarm.services().stream()
            .map(service -> service.at("Spec"))
            .sorted(Comparator.comparing(spec -> spec.at("Name").text()))
            .collect(
                Collectors.groupingBy(SwarmSnapshot::stackOf, TreeMap::new, Collectors.toList()));
    List<Tree> standalone = stacks.remove("");
    stacks.forEach(this::stack);
    if (standalone != null) {
      stack(unusedName(STANDALONE_STACK, stacks.keySet()), standalone);
    }
  }

  private static String unusedName(String name, Set<String> taken) {
    return taken.contains(name) ? unusedName(name + "-services", taken) : name;
  }

  private void stack(String name, List<Tree> services) {
    StackFile file = new StackFile(name, swarm, report);
    Map<String, ServiceSpec> expected = new TreeMap<>();
    ServiceReader reader = new ServiceReader(swarm, report);
    for (Tree service : services) {
      String fullName = service.at("Name").text();
      String prefix = name + "_";
      String key = fullName.startsWith(prefix) ? fullName.substring(prefix.length()) : fullName;
      reader
          .read(service)
          .map(spec -> CronJobLabels.convert(spec, report))
          .ifPresent(spec -> {
            file.add(key, spec);
            expected.put(prefix + key, spec);
            registry(spec);
            roleConstraints(spec);
          });
      if (!fullName.equals(prefix + key)) {
        report.manualStep(
            "Standalone services that now belong to a stack",
            fullName
                + " is now named "
                + prefix
                + key
                + "; other services can reach it by either name");
      }
    }
    if (!expected.isEmpty()) {
      String text = YamlWriter.write(file.mapping());
      files.put(name + STACK_FILE, Bytes.utf8(text));
      file.contents().forEach((path, content) -> files.put(name + "/" + path, content));
      new RoundTripCheck(name, text, file.contents(), report).compare(expected);
    }
  }

  /**
   * Lists the image's registry in the report, because the Swarm API does not return registry
   * credentials.
   */
  private void registry(ServiceSpec spec) {
    RegistryName registry = ImageName.of(spec.task().container().image()).registry();
    if (!registry.equals(RegistryName.DOCKER_HUB)) {
      report.manualStep(
          "Registries that may require a login", "`skep registry login " + registry + "`");
    }
  }

  private void networks() {
    List<String> documents = new ArrayList<>();
    for (Tree network : byName(swarm.networks())) {
      boolean userCreated =
          network.at("Scope").text().equals("swarm")
              && !network.at("Ingress").isTrue()
              && !network.at("Labels").stringMap().containsKey("com.docker.swarm.predefined");
      if (userCreated && SwarmSnapshot.stackOf(network).isEmpty()) {
        SwarmNetwork settings = SwarmNetwork.of(network, swarm.cluster(), report);
        documents.add(
            DocumentWriter.write(
                ManifestKind.NETWORK,
                network.at("Name"),
                Tree.ofSortedStringMap(settings.labels()),
                settings.toDocumentSpec()));
      }
    }
    put("networks.yml", documents);
  }

  private void configs() {
    List<String> documents = new ArrayList<>();
    for (Tree config : byName(specs(swarm.configs()))) {
      String name = config.at("Name").text();
      String path = StackFile.CONFIG_DIRECTORY + name;
      boolean template = config.at("Templating").at("Name").isPresent();
      if (!SwarmSnapshot.stackOf(config).isEmpty()) {
        continue;
      }
      files.put(path, SwarmSnapshot.content(config));
      if (template) {
        report.manualStep(
            "Templated configs that must be created manually",
            "`skep config create --template-driver golang " + name + " " + path + "`");
      } else {
        documents.add(
            DocumentWriter.write(
                ManifestKind.CONFIG,
                config.at("Name"),
                Tree.ofSortedStringMap(SwarmSnapshot.labels(config)),
                Map.of("file", Tree.of("./" + path))));
      }
    }
    put("configs.yml", documents);
  }

  private void nodes() {
    Map<String, Long> hostnames =
        swarm.nodes().stream()
            .collect(Collectors.groupingBy(SwarmSnapshot::hostname, Collectors.counting()));
    List<String> documents = new ArrayList<>();
    for (Tree node :
        swarm.nodes().stream().sorted(Comparator.comparing(SwarmSnapshot::hostname)).toList()) {
      Tree spec = node.at("Spec");
      Tree availability = spec.at("Availability");
      boolean active = availability.text().equals("active");
      if (active && !spec.at("Labels").isPresent()) {
        continue;
      }
      if (hostnames.getOrDefault(SwarmSnapshot.hostname(node), 0L) > 1) {
        report.notImported(
            "node " + SwarmSnapshot.hostname(node),
            "several nodes have this hostname: set their labels by node ID with skep node update");
        continue;
      }
      documents.add(
          DocumentWriter.write(
              ManifestKind.NODE,
              Tree.of(SwarmSnapshot.hostname(node)),
              Tree.ofSortedStringMap(SwarmSnapshot.labels(spec)),
              active ? Map.of() : Map.of("availability", availability)));
    }
    put("nodes.yml", documents);
  }

  /** Lists the role of each host. A node gets its role from the token that it joins with. */
  private void roles() {
    for (Tree node : swarm.nodes()) {
      String role = node.at("Spec").at("Role").text();
      report.manualStep(
          "Hosts to join with the same role as in Swarm",
          SwarmSnapshot.hostname(node) + ": `skep swarm join-token " + role + "`");
    }
  }

  private void roleConstraints(ServiceSpec spec) {
    spec.task().placement().constraints().stream()
        .filter(constraint ->
            ConstraintSyntax.parse(constraint)
                .filter(parsed -> parsed.key().equalsIgnoreCase("node.role"))
                .isPresent())
        .forEach(constraint ->
            report.manualStep(
                "Services that may have no eligible node if a host joins with another role",
                spec.name() + " requires `" + constraint + "`"));
  }

  private void secrets() {
    for (Tree secret : specs(swarm.secrets())) {
      report.manualStep(
          "Secrets to copy with `skep import swarm --with-secrets`, or to create manually",
          "`skep secret create " + secret.at("Name").text() + " FILE`");
    }
  }

  private static List<Tree> specs(List<Tree> objects) {
    return objects.stream().map(object -> object.at("Spec")).toList();
  }

  private static List<Tree> byName(List<Tree> objects) {
    return objects.stream().sorted(Comparator.comparing(it -> it.at("Name").text())).toList();
  }

  private void put(String path, List<String> documents) {
    if (!documents.isEmpty()) {
      files.put(path, Bytes.utf8(String.join(DocumentWriter.SEPARATOR, documents)));
    }
  }
}
