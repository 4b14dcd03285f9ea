package dev.skep.manifests.composespec;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Converts the names that Docker Compose resolves for {@code container_name} and {@code links} to
 * network aliases, and warns about the names that a stack cannot provide.
 */
public final class ServiceAliases {
  private static final String NETWORKS = "networks";
  private static final String ALIASES = "aliases";
  private static final String CONTAINER_NAME = "container_name";

  /** The engine's own networks, which have no aliases. */
  private static final Set<String> PREDEFINED = Set.of("bridge", "host", "none");

  private final Mapping services;
  private final Mapping networks;
  private final Problems problems;

  /** The services that each name refers to. Names are in lowercase, because DNS ignores case. */
  private final Map<String, Set<String>> owners = new HashMap<>();

  /** The aliases to add, by service. */
  private final Map<String, List<Alias>> added = new HashMap<>();

  private record Alias(String network, Scalar name) {}

  /** An item of {@code links}, which has the form {@code TARGET[:ALIAS]}. */
  private record Link(Position at, String target, String alias) {
    static Link parse(Scalar item) {
      String[] parts = item.text().split(":", 2);
      String alias = parts[parts.length - 1];
      return new Link(item.position(), parts[0], alias.isEmpty() ? parts[0] : alias);
    }
  }

  private ServiceAliases(Mapping file, Problems problems) {
    services = file.mappingOrEmpty("services");
    networks = file.mappingOrEmpty(NETWORKS);
    this.problems = problems;
  }

  /**
   * Returns the file with the additional aliases.
   *
   * @param file the merged file in long syntax
   * @param stack the stack name, with which the generated container names of Docker Compose start
   */
  public static Mapping expand(Mapping file, String stack, Problems problems) {
    ServiceAliases aliases = new ServiceAliases(file, problems);
    Set<String> names = aliases.services.entries().keySet();
    names.forEach(aliases::claimNames);
    names.forEach(aliases::addContainerName);
    names.forEach(name -> aliases.linksOf(name).forEach(link -> aliases.addLink(name, link)));
    aliases.warnAboutGeneratedNames(stack);
    return aliases.added.isEmpty() ? file : file.mapValues("services", aliases::withAliases);
  }

  private List<Link> linksOf(String name) {
    return services.mappingOrEmpty(name).scalars("links").stream().map(Link::parse).toList();
  }

  private void claimNames(String name) {
    Mapping service = services.mappingOrEmpty(name);
    Stream.of(name, service.text(CONTAINER_NAME), service.text("hostname"))
        .filter(own -> !own.isEmpty())
        .forEach(own -> claim(own, name));
    for (Tree attachment : service.at(NETWORKS).fields().values()) {
      attachment.at(ALIASES).strings().forEach(alias -> claim(alias, name));
    }
    linksOf(name).forEach(link -> claim(link.alias(), link.target()));
  }

  private void claim(String name, String service) {
    owners.computeIfAbsent(name.toLowerCase(Locale.ROOT), _ -> new HashSet<>()).add(service);
  }

  private void addContainerName(String name) {
    if (services.at(name).at(CONTAINER_NAME) instanceof Scalar alias
        && !services.mappingOrEmpty(name).text(CONTAINER_NAME).isEmpty()) {
      networksOf(name).forEach(network -> add(name, network, alias));
    }
  }

  private void addLink(String name, Link link) {
    if (services.get(link.target()).isEmpty()) {
      problems.warning(
          link.at(),
          "the link to '%s' is ignored, because this stack does not deploy such a service"
              .formatted(link.target()));
      return;
    }
    if (link.alias().equals(link.target())) {
      return;
    }
    // Unlike a link, an alias is visible to the whole network, so it must not hide another name.
    List<String> shared =
        networksOf(name).stream()
            .filter(networksOf(link.target())::contains)
            .filter(network -> !networks.at(network).at("external").text().equals("true"))
            .toList();
    Optional<String> obstacle = findObstacle(link, shared);
    if (obstacle.isEmpty()) {
      Scalar alias = Scalar.text(link.at(), link.alias());
      shared.forEach(network -> add(link.target(), network, alias));
    } else if (!hasAlias(link.target(), link.alias())) {
      problems.warning(
          link.at(),
          ("connections from '%s' to '%s' might not reach '%s', because %s; connect to '%3$s', or"
                  + " give it a unique name under 'aliases' on a shared network")
              .formatted(name, link.alias(), link.target(), obstacle.get()));
    }
  }

  private Optional<String> findObstacle(Link link, List<String> shared) {
    if (owners.getOrDefault(link.alias().toLowerCase(Locale.ROOT), Set.of()).size() > 1) {
      return Optional.of("the name also refers to another service");
    }
    if (link.alias().contains(".")) {
      return Optional.of("a link cannot redirect a domain name for a single service");
    }
    return shared.isEmpty()
        ? Optional.of("the services share none of this stack's own networks")
        : Optional.empty();
  }

  private boolean hasAlias(String name, String alias) {
    Mapping service = services.mappingOrEmpty(name);
    return service.text(CONTAINER_NAME).equals(alias)
        || service.text("hostname").equals(alias)
        || service.at(NETWORKS).fields().values().stream()
            .anyMatch(attachment -> attachment.at(ALIASES).strings().contains(alias));
  }

  /** Returns the keys of the networks on which a service can have aliases. */
  private List<String> networksOf(String name) {
    Set<String> listed = services.at(name).at(NETWORKS).fields().keySet();
    return (listed.isEmpty() ? Stream.of("default") : listed.stream())
        .filter(network -> !PREDEFINED.contains(networks.at(network).at("name").text()))
        .toList();
  }

  private void add(String service, String network, Scalar alias) {
    if (!alias.text().equals(service)) {
      added.computeIfAbsent(service, _ -> new ArrayList<>()).add(new Alias(network, alias));
    }
  }

  private Mapping withAliases(String name, Mapping service) {
    if (!added.containsKey(name)) {
      return service;
    }
    Mapping attachments = service.mappingOrEmpty(NETWORKS);
    for (Alias alias : added.get(name)) {
      Mapping attachment = attachments.mappingOrEmpty(alias.network());
      Map<String, Tree> names = new LinkedHashMap<>();
      attachment.at(ALIASES).items().forEach(item -> names.put(item.text(), item));
      names.putIfAbsent(alias.name().text(), alias.name());
      Sequence list = new Sequence(alias.name().position(), List.copyOf(names.values()));
      attachments = attachments.with(alias.network(), attachment.with(ALIASES, list));
    }
    return service.with(NETWORKS, attachments);
  }

  /** Warns about variables and arguments that use a name such as {@code shop-db-1} as a host. */
  private void warnAboutGeneratedNames(String stack) {
    Pattern host =
        Pattern.compile(
            "(?:^|[=@, ]|//)(" + Pattern.quote(stack) + "-([\\w.-]{1,63})-[1-9])(?=$|[:/, ])");
    for (Tree service : services.fields().values()) {
      List<Tree> values = new ArrayList<>(service.at("environment").fields().values());
      values.addAll(service.at("command").items());
      for (Tree value : values) {
        Matcher name = host.matcher(value.text());
        if (name.find()
            && services.get(name.group(2)).isPresent()
            && !owners.containsKey(name.group(1).toLowerCase(Locale.ROOT))) {
          problems.warningOnce(
              value.position(),
              ("'%s' is a container name of docker compose and does not resolve in a stack, so"
                      + " connections to it fail; use '%s'")
                  .formatted(name.group(1), name.group(2)));
        }
      }
    }
  }
}
