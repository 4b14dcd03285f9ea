package dev.skep.manifests;

import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.PositionIndex;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The result of reading manifests, either the files of one stack or a whole apply set. */
public sealed interface ReadResult {
  /** Returns all errors and warnings, sorted by file and line. */
  List<Problem> problems();

  /** Returns the external variables and files that the manifests used. */
  Inputs inputs();

  /**
   * Returns all source files, including those that a Stack document references, so that error
   * messages can quote lines.
   */
  List<Source> sources();

  /**
   * The result for valid manifests.
   *
   * @param state the resources that the manifests describe
   * @param services the definition of each service in the files, keyed by the service's name in the
   *     cluster
   * @param definitions the position of each object's definition, keyed by {@link #definitionKey}
   * @param problems the warnings; never contains errors
   */
  record Accepted(
      DesiredObjects state,
      Map<String, Entry> services,
      Map<String, Position> definitions,
      List<Problem> problems,
      Inputs inputs,
      List<Source> sources)
      implements ReadResult {
    /** The kind under which {@link #definitions} lists the services of inactive profiles. */
    static final String DISABLED_SERVICE = "disabled service";

    /**
     * Keys of the service fields whose lists the cluster stores in sorted order. Indexes in these
     * lists do not match the indexes in the Compose file.
     */
    private static final Set<String> SORTED_LISTS =
        Set.of("cap_add", "cap_drop", "configs", "ports", "secrets");

    public Accepted {
      services = Map.copyOf(services);
      definitions = Map.copyOf(definitions);
      problems = List.copyOf(problems);
      sources = List.copyOf(sources);
    }

    /**
     * Maps each service whose image can be built to the service that has the {@code build} section.
     * The two differ if a service uses the {@code image} that another service of its stack builds.
     */
    public Map<String, String> builders() {
      Map<String, String> builders = new TreeMap<>();
      for (DesiredStack stack : state.stacks()) {
        Map<String, String> byImage = new HashMap<>();
        for (ServiceSpec spec : stack.services()) {
          Entry definition = services.get(spec.name());
          if (definition != null && definition.value().at("build").isPresent()) {
            builders.put(spec.name(), spec.name());
            byImage.putIfAbsent(spec.task().container().image(), spec.name());
          }
        }
        for (ServiceSpec spec : stack.services()) {
          builders.computeIfAbsent(spec.name(), _ -> byImage.get(spec.task().container().image()));
        }
      }
      return builders;
    }

    /** Returns a copy that describes other resources. */
    public Accepted withState(DesiredObjects objects) {
      return new Accepted(objects, services, definitions, problems, inputs, sources);
    }

    /** Returns the key of an object, given the name of its kind and its name in the cluster. */
    public static String definitionKey(String kind, String name) {
      return kind.toLowerCase(Locale.ROOT) + "/" + name;
    }

    /** Returns the position at which the files define an object or declare it as external. */
    public Optional<Position> definitionOf(Kind kind, String name) {
      return Optional.ofNullable(definitions.get(definitionKey(kind.displayName(), name)));
    }

    /** Returns whether the files define a service only in profiles that are not active. */
    public boolean isDisabled(String service) {
      return definitions.containsKey(definitionKey(DISABLED_SERVICE, service));
    }

    /**
     * Returns the source position of a field of a service. If the field is missing from the file,
     * returns the position of its closest ancestor.
     *
     * @param service the service's name in the cluster
     * @param path the keys and zero-based list indexes that lead from the service to the field, in
     *     the cluster's order. For an item of a list that the cluster sorts, the position of the
     *     list is returned.
     * @return the position, or {@link Position#NONE} if the files do not define the service
     */
    public Position positionOf(String service, List<String> path) {
      Entry found = services.get(service);
      return found == null
          ? Position.NONE
          : PositionIndex.of(found, toFilePath(found.value(), path));
    }

    private static List<String> toFilePath(Tree service, List<String> path) {
      String key = path.isEmpty() ? "" : path.getFirst();
      if (key.equals("network_mode")) {
        return List.of("networks"); // Normalization converted network_mode to networks.
      }
      boolean sorted = SORTED_LISTS.contains(key) && service.at(key).items().size() > 1;
      return sorted ? List.of(key) : path;
    }

    /**
     * Returns the desired stack. Call this method only when the manifests describe a single stack.
     */
    public DesiredStack stack() {
      return state.stacks().getFirst();
    }
  }

  /**
   * The result for invalid manifests.
   *
   * @param problems at least one error, and any warnings
   */
  record Rejected(List<Problem> problems, Inputs inputs, List<Source> sources)
      implements ReadResult {
    public Rejected {
      problems = List.copyOf(problems);
      sources = List.copyOf(sources);
    }
  }
}
