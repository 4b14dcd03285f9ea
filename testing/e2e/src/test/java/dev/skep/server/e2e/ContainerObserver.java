package dev.skep.server.e2e;

import dev.skep.api.state.SlotVolumes;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes the running containers of a project, from the engine's records and from inside. It
 * includes every field of a container's configuration, except for those in {@link #OMITTED}.
 */
final class ContainerObserver {
  /**
   * The fields that can express one effect in several ways. The effect is observed instead: the
   * variables, the mounts, the capabilities, the hosts file, and the ports that accept connections.
   */
  private static final Set<String> OMITTED =
      Set.of(
          "Config.Env",
          "HostConfig.Binds",
          "HostConfig.Mounts",
          "HostConfig.Tmpfs",
          "Config.Volumes",
          "HostConfig.CapAdd",
          "HostConfig.CapDrop",
          "HostConfig.ExtraHosts",
          "HostConfig.PortBindings",
          // The first of the container's networks, which are all observed.
          "HostConfig.NetworkMode");

  /** The values that the engine reports for a field that is not set. */
  private static final Set<String> UNSET = Set.of("", "0", "false", "null");

  /** The lists in which the order of the items has a meaning. */
  private static final Set<String> ORDERED =
      Set.of("Config.Cmd", "Config.Entrypoint", "Config.Healthcheck.Test", "HostConfig.DnsSearch");

  private final Host host;
  private final String project;
  private final Map<String, Tree> services;
  private final Map<String, String> serviceByAddress;
  private final Map<String, String> observed = new TreeMap<>();

  private ContainerObserver(
      Host host, String project, Map<String, Tree> services, Map<String, String> virtualIps) {
    this.host = host;
    this.project = project;
    this.services = services;
    serviceByAddress = new HashMap<>(virtualIps);
  }

  /**
   * Returns the value of each aspect of a project, with keys of the form {@code SERVICE: ASPECT}.
   *
   * @param services the services as Docker Compose understands them
   * @param containers the IDs of each service's running containers
   * @param virtualIps the service of each virtual IP address
   */
  static Map<String, String> observe(
      Host host,
      String project,
      Map<String, Tree> services,
      Map<String, List<String>> containers,
      Map<String, String> virtualIps)
      throws IOException {
    return new ContainerObserver(host, project, services, virtualIps).observe(containers);
  }

  private Map<String, String> observe(Map<String, List<String>> containers) throws IOException {
    Map<String, Tree> inspected = new TreeMap<>();
    containers.forEach((service, ids) -> {
      observed.put(service + ": containers", Integer.toString(ids.size()));
      for (String id : ids) {
        Tree container = inspect("container", id);
        inspected.put(service, container);
        networksOf(container)
            .values()
            .forEach(it -> serviceByAddress.put(it.at("IPAddress").text(), service));
      }
    });
    for (Map.Entry<String, Tree> each : inspected.entrySet()) {
      String service = each.getKey();
      Tree container = each.getValue();
      Tree definition = Objects.requireNonNull(services.get(service));
      Map<String, String> aspects = new HashMap<>();
      flatten("Config", container.at("Config"), aspects);
      flatten("HostConfig", container.at("HostConfig"), aspects);
      aspects.put("container name", container.at("Name").text());
      aspects.put("networks", String.join(" ", new TreeSet<>(networksOf(container).keySet())));
      container.at("Mounts").items().forEach(mount -> addMount(mount, aspects));
      probe(service, definition, container, aspects);
      definition.at("ports").items().forEach(port -> addPort(port, aspects));
      String shortId = container.at("Id").text().substring(0, 12);
      aspects.forEach((aspect, value) -> {
        if (!value.isEmpty()) {
          observed.put(
              service + ": " + aspect,
              (SlotVolumes.isSlotVolume(value) ? "ID" : value)
                  .replaceAll("[0-9a-f]{64}", "ID")
                  .replace(shortId, "ID"));
        }
      });
    }
    return observed;
  }

  private Tree inspect(String kind, String name) {
    return JsonReader.read(host.docker(kind, "inspect", name).orThrow().stdout())
        .items()
        .getFirst();
  }

  private static Map<String, Tree> networksOf(Tree container) {
    return container.at("NetworkSettings").at("Networks").fields();
  }

  private static void flatten(String path, Tree tree, Map<String, String> aspects) {
    if (OMITTED.contains(path)) {
      return;
    }
    if (path.equals("Config.ExposedPorts")) {
      aspects.put(path, String.join(" ", new TreeSet<>(tree.fields().keySet())));
    } else if (path.equals("Config.Labels")) {
      tree.fields().forEach((name, value) -> aspects.put("label " + name, "=" + value.text()));
    } else if (tree instanceof Mapping) {
      tree.fields().forEach((key, value) -> flatten(path + "." + key, value, aspects));
    } else if (!tree.items().isEmpty()) {
      Stream<String> items = tree.items().stream().map(ContainerObserver::format);
      aspects.put(path, (ORDERED.contains(path) ? items : items.sorted()).toList().toString());
    } else if (!tree.isNull() && !UNSET.contains(tree.text())) {
      aspects.put(path, tree.text());
    }
  }

  private static String format(Tree item) {
    return item instanceof Mapping ? new TreeMap<>(item.stringMap()).toString() : item.text();
  }

  /** Adds the source of a volume or a writable bind mount. Other mounts differ only in contents. */
  private void addMount(Tree mount, Map<String, String> aspects) {
    String target = mount.at("Destination").text();
    if (mount.at("Type").text().equals("volume")) {
      aspects.put("source " + target, mount.at("Name").text());
      aspects.put(
          "volume labels " + target,
          inspect("volume", mount.at("Name").text()).at("Labels").fields().keySet().stream()
              .filter(label -> label.startsWith("com.example."))
              .sorted()
              .collect(Collectors.joining(" ")));
    } else if (mount.at("Type").text().equals("bind") && mount.at("RW").isTrue()) {
      aspects.put(
          "source " + target, mount.at("Source").text() + " " + mount.at("Propagation").text());
    }
  }

  private void probe(String service, Tree definition, Tree container, Map<String, String> aspects)
      throws IOException {
    Set<String> names = new TreeSet<>(Set.of(project + "-" + service + "-1"));
    services.forEach((name, other) -> names.addAll(namesOf(name, other)));
    String output =
        host.docker(
                "exec",
                container.at("Id").text(),
                "sh",
                "-c",
                Files.readString(ComposeProject.DATA.resolve("probe.sh")),
                "probe",
                String.join(" ", names),
                String.join(" ", targetsOf(definition)))
            .orThrow()
            .stdout();
    Map<String, String> probed = new HashMap<>();
    output.lines().map(line -> line.split("\t", 2)).forEach(it -> probed.put(it[0], it[1]));
    List<String> addresses = List.of(Objects.requireNonNull(probed.remove("addresses")).split(" "));
    String own = probed.getOrDefault("name " + service, "");
    if (!own.isEmpty() && "1".equals(observed.get(service + ": containers"))) {
      aspects.put("own name", addresses.contains(own) ? "local address" : "other address");
    }
    probed.forEach((aspect, value) ->
        aspects.put(
            aspect,
            aspect.startsWith("name ") && !value.isEmpty()
                ? serviceByAddress.getOrDefault(value, value)
                : value));
  }

  /** Returns all names that a service defines for itself or for others. */
  private static List<String> namesOf(String name, Tree service) {
    List<String> names = new ArrayList<>(List.of(name));
    names.add(service.at("container_name").text());
    names.add(service.at("hostname").text());
    service
        .at("networks")
        .fields()
        .values()
        .forEach(it -> names.addAll(it.at("aliases").strings()));
    Stream.of("links", "external_links")
        .flatMap(key -> service.at(key).strings().stream())
        .forEach(link -> names.add(link.substring(link.indexOf(':') + 1)));
    names.removeIf(String::isEmpty);
    return names;
  }

  /** Returns the paths at which a service mounts something. */
  private static List<String> targetsOf(Tree service) {
    List<String> targets = new ArrayList<>();
    service.at("tmpfs").strings().forEach(it -> targets.add(it.replaceFirst(":.*", "")));
    Map.of("volumes", "/", "devices", "/", "configs", "/", "secrets", "/run/secrets/")
        .forEach((key, directory) -> {
          for (Tree item : service.at(key).items()) {
            String target = item.at(item.at("target").isPresent() ? "target" : "source").text();
            targets.add(target.startsWith("/") ? target : directory + target);
          }
        });
    return targets;
  }

  /** Adds the number of published ports that respond, and whether they see the client's address. */
  private void addPort(Tree port, Map<String, String> aspects) {
    String published = port.at("published").text();
    if (!port.at("protocol").text().equals("tcp")) {
      return;
    }
    String[] range = published.split("-");
    int local = 0;
    int remote = 0;
    for (int number = Integer.parseInt(range[0]);
        number <= Integer.parseInt(range[range.length - 1]);
        number++) {
      String path = ":" + number + "/cgi-bin/env";
      local += host.exec(wget("127.0.0.1" + path)).succeeded() ? 1 : 0;
      ExecResult response = Command.of(wget(host.address() + path)).run();
      if (response.succeeded()) {
        remote++;
        String subnet = host.address().replaceFirst("\\d+$", "");
        aspects.put(
            "client address at port " + published,
            response.stdout().contains("REMOTE_ADDR=[::ffff:" + subnet)
                    || response.stdout().contains("REMOTE_ADDR=" + subnet)
                ? "preserved"
                : "replaced");
      }
    }
    aspects.put("port " + published, "%d local, %d remote".formatted(local, remote));
  }

  /** Returns a command that prints the response to an HTTP request. */
  static String[] wget(String url) {
    return new String[] {
      "timeout", "10", "busybox", "wget", "-q", "-Y", "off", "-O-", "http://" + url
    };
  }
}
