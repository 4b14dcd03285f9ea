package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.model.Durability;
import dev.skep.api.model.HostPathInventory;
import dev.skep.api.model.HostPathInventory.Content;
import dev.skep.api.model.HostPathInventory.Finding;
import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.value.Strings;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Interprets what the nodes have found at the sources of bind mounts. {@link TaskData} uses it for
 * the mounts whose durability a service does not declare.
 */
public final class HostPathFindings {
  /** Matches the paths that belong to the operating system, although some are ordinary files. */
  private static final Pattern SYSTEM_PATH =
      Pattern.compile(
          "/|/dev(/shm)?|/(proc|sys|(usr/)?lib/modules)(/.*)?|/etc/(localtime|timezone|machine-id)"
              + "|(/var)?/run(/docker\\.sock|/(containerd|dbus|docker|netns|systemd|udev)(/.*)?)?");

  /** Matches the paths that are probably devices or sockets. */
  private static final Pattern SPECIAL_NAME = Pattern.compile("/dev/(?!shm/).*|.*\\.sock(et)?");

  private HostPathFindings() {}

  /** Returns the paths that the nodes must inspect, sorted. */
  public static List<String> requestedPaths(ClusterState state) {
    return state.featureLevel() < FeatureLevel.HOST_PATHS
        ? List.of()
        : state
            .activeServices()
            .flatMap(service -> state.spec(service.id()).stream())
            .filter(spec -> !spec.isJob())
            .flatMap(spec -> HostPathHistory.writtenPaths(spec).stream())
            .filter(path ->
                !isSystemPath(path)
                    && !path.contains(Placeholder.OPEN)
                    && path.length() <= HostPathInventory.MAX_PATH_LENGTH)
            .distinct()
            .sorted()
            .limit(HostPathInventory.MAX_PATHS)
            .toList();
  }

  /** Returns whether a change can affect the {@link #requestedPaths}. */
  public static boolean affectsRequest(Change change, ClusterState state) {
    return switch (change) {
      case Change.Created(Service service) -> mayWrite(state, service);
      case Change.Updated(Service before, Service after) ->
          (!before.revision().equals(after.revision()) || before.isRemoving() != after.isRemoving())
              && (mayWrite(state, before) || mayWrite(state, after));
      default -> false;
    };
  }

  private static boolean mayWrite(ClusterState state, Service service) {
    return state
        .serviceRevision(service.revision())
        .map(revision -> !HostPathHistory.writtenPaths(revision.spec()).isEmpty())
        .orElse(true);
  }

  /** Returns what a node has reported for a path, or empty if it has not inspected it. */
  public static Optional<Finding> find(Node node, String path) {
    return Optional.ofNullable(node.description().hostPaths()).map(it -> it.paths().get(path));
  }

  /** Returns the content of a path on a node, which is unknown without a report. */
  public static Content on(Node node, String path) {
    return find(node, path).map(Finding::content).orElse(Content.UNKNOWN);
  }

  /** Returns the durability that the name of a path suggests, before a node has inspected it. */
  static Durability guess(String source) {
    String path = Strings.normalizePath(source);
    return isSystemPath(path) || SPECIAL_NAME.matcher(path).matches()
        ? Durability.SHARED
        : Durability.KEPT;
  }

  /** Returns the durability of a path. The node on which the service last used it decides. */
  static Durability durabilityOf(ClusterState state, Id service, String source) {
    String path = Strings.normalizePath(source);
    if (isSystemPath(path) || state.featureLevel() < FeatureLevel.HOST_PATHS) {
      return guess(path);
    }
    Optional<HostPathUse> last = HostPathHistory.lastUse(state, service, path);
    if (last.isEmpty()) {
      Set<Content> all = onAllNodes(state, path);
      return all.contains(Content.FILES)
          ? Durability.KEPT
          : all.stream().anyMatch(Content::isShared)
              ? Durability.SHARED
              : all.contains(Content.EMPTY) ? Durability.KEPT : guess(path);
    }
    Content content = state.node(last.get().node()).map(it -> on(it, path)).orElse(Content.UNKNOWN);
    return switch (content) {
      case FILES -> Durability.KEPT;
      case NETWORK, SPECIAL -> Durability.SHARED;
      case UNKNOWN -> last.get().shared() ? Durability.SHARED : guess(path);
      // The node may have failed to mount the file system that the others have.
      case EMPTY, MISSING ->
          onAllNodes(state, path).contains(Content.NETWORK)
              ? Durability.SHARED
              : content == Content.EMPTY ? Durability.KEPT : guess(path);
    };
  }

  private static Set<Content> onAllNodes(ClusterState state, String path) {
    Set<Content> all = EnumSet.noneOf(Content.class);
    state.nodes().forEach(node -> all.add(on(node, path)));
    return all;
  }

  /** Returns whether a normalized path belongs to the operating system, and never holds data. */
  public static boolean isSystemPath(String path) {
    return SYSTEM_PATH.matcher(path).matches();
  }
}
