package dev.skep.admission.decision;

import dev.skep.api.Id;
import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.model.Config;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Looks up objects in the same order as Docker Swarm: by full ID, then by exact name, then by ID
 * prefix. A reference that matches no object or several objects is rejected with a {@link
 * RejectedException}.
 */
public final class ObjectLookup {
  private ObjectLookup() {}

  /**
   * Returns the node with the given ID, hostname or unique ID prefix. If a host has joined again
   * with a new ID, its hostname refers to the new node.
   */
  public static Node node(ClusterState state, String reference) {
    return require(withoutReplaced(state.nodes().toList(), reference), Kind.NODE, reference);
  }

  /**
   * Returns the node to remove. If a host has joined again with a new ID, its hostname refers to
   * the old node. A forced removal rejects that hostname as ambiguous, as Swarm does, because it
   * could remove the wrong node while that is running.
   */
  public static Node nodeToRemove(ClusterState state, String reference, boolean force) {
    List<Node> nodes = state.nodes().toList();
    List<Node> replaced = replaced(nodes, reference);
    return require(force || replaced.isEmpty() ? nodes : replaced, Kind.NODE, reference);
  }

  private static List<Node> withoutReplaced(List<Node> nodes, String hostname) {
    List<Node> replaced = replaced(nodes, hostname);
    return nodes.stream().filter(node -> !replaced.contains(node)).toList();
  }

  /** Returns the nodes with the given hostname whose host has since joined with another ID. */
  private static List<Node> replaced(List<Node> nodes, String hostname) {
    List<Node> named = nodes.stream().filter(node -> node.meta().name().equals(hostname)).toList();
    return named.stream()
        .filter(old -> named.stream().anyMatch(node -> replaces(node, old)))
        .toList();
  }

  /**
   * The hostname alone does not identify a host. Otherwise any worker could claim the name of a
   * node, and receive the role and labels that a manifest assigns to it.
   */
  private static boolean replaces(Node node, Node old) {
    String address = old.status().address();
    return node.meta().createdAt().isAfter(old.meta().createdAt())
        && !address.isEmpty()
        && address.equals(node.status().address());
  }

  /**
   * Finds the node that a manifest refers to by hostname or full ID. ID prefixes are not accepted,
   * because a prefix could match a different node after a new one joins.
   *
   * @return the node, or empty if none matches
   * @throws RejectedException if several nodes match
   */
  public static Optional<Node> findNodeForManifest(ClusterState state, String reference) {
    List<Node> matches =
        state
            .nodes()
            .filter(node ->
                node.meta().name().equals(reference)
                    || node.id().toString().equalsIgnoreCase(reference))
            .toList();
    return find(withoutReplaced(matches, reference), Kind.NODE, reference);
  }

  /**
   * Returns the service with the given ID, name or unique ID prefix. Services that are being
   * removed are ignored.
   */
  public static Service service(ClusterState state, String reference) {
    // Fast path: only a full ID takes precedence over an exact name, and names are indexed.
    return Optional.of(reference)
        .filter(name -> name.length() != Id.TEXT_LENGTH)
        .flatMap(state::serviceByName)
        .or(() ->
            find(state.services().filter(it -> !it.isRemoving()).toList(), Kind.SERVICE, reference))
        .orElseThrow(() -> serviceNotFound(state, reference));
  }

  private static RejectedException serviceNotFound(ClusterState state, String reference) {
    List<String> names = state.services().map(service -> service.meta().name()).toList();
    return new RejectedException(
        new Rejection.NotFound(
            notFound(Kind.SERVICE, reference).rejection().message(),
            SpellingSuggester.nameSuggestion(reference, names)));
  }

  /** Returns the stack with the given name. Stacks that are being removed are ignored. */
  public static Stack stack(ClusterState state, String name) {
    return state
        .stackByName(name)
        .filter(stack -> !stack.isRemoving())
        .orElseThrow(() -> stackNotFound(name));
  }

  /** Returns the network with the given ID, name or unique ID prefix. */
  public static Network network(ClusterState state, String reference) {
    return named(state, Kind.NETWORK, Network.class, reference);
  }

  /** Returns the secret with the given ID, name or unique ID prefix. */
  public static Secret secret(ClusterState state, String reference) {
    return named(state, Kind.SECRET, Secret.class, reference);
  }

  /** Returns the config with the given ID, name or unique ID prefix. */
  public static Config config(ClusterState state, String reference) {
    return named(state, Kind.CONFIG, Config.class, reference);
  }

  /**
   * Returns the object with the given ID, name or unique ID prefix. Names must be unique within the
   * kind.
   */
  public static <T extends Resource> T named(
      ClusterState state, Kind kind, Class<T> type, String reference) {
    return require(state.resources(kind).map(type::cast).toList(), kind, reference);
  }

  /** Finds an object by its exact name. Names must be unique within the kind. */
  public static Optional<Resource> findByName(ClusterState state, Kind kind, String name) {
    return state.idByName(kind, name).flatMap(id -> state.resource(kind, id));
  }

  /** Returns the rejection for an unknown stack, with the same message as the Docker CLI. */
  public static RejectedException stackNotFound(String name) {
    return Rejection.notFound("Nothing found in stack: " + name);
  }

  /** Returns the rejection for an unknown object, with the same message as Docker Swarm. */
  public static RejectedException notFound(Kind kind, String reference) {
    return Rejection.notFound(kind.displayName() + " " + reference + " not found");
  }

  private static <T extends Resource> T require(List<T> candidates, Kind kind, String reference) {
    return find(candidates, kind, reference).orElseThrow(() -> notFound(kind, reference));
  }

  private static <T extends Resource> Optional<T> find(
      List<T> candidates, Kind kind, String reference) {
    if (reference.isEmpty()) {
      return Optional.empty();
    }
    String lowerCase = reference.toLowerCase(Locale.ROOT);
    List<Predicate<T>> rules =
        List.of(
            candidate -> reference.length() == Id.TEXT_LENGTH && hasIdPrefix(candidate, lowerCase),
            candidate -> candidate.meta().name().equals(reference),
            candidate -> hasIdPrefix(candidate, lowerCase));
    for (Predicate<T> rule : rules) {
      List<T> matches = candidates.stream().filter(rule).toList();
      if (matches.size() > 1) {
        throw Rejection.ambiguous(
            "%s %s is ambiguous (%s matches found)"
                .formatted(kind.displayName(), reference, matches.size()),
            kind == Kind.NODE
                ? "Use the node's ID instead. To find it, run 'skep node ls'."
                : "Use the full ID instead.");
      }
      if (!matches.isEmpty()) {
        return Optional.of(matches.getFirst());
      }
    }
    return Optional.empty();
  }

  private static boolean hasIdPrefix(Resource candidate, String prefix) {
    return candidate.id().toString().startsWith(prefix);
  }

  /** Finds a task by its full ID. */
  public static Task task(ClusterState state, String id) {
    return state.task(taskId(id)).orElseThrow(() -> notFound(Kind.TASK, id));
  }

  /** Parses a full task ID. An invalid ID is reported as not found. */
  public static Id taskId(String id) {
    return Id.tryParse(id).orElseThrow(() -> notFound(Kind.TASK, id));
  }
}
