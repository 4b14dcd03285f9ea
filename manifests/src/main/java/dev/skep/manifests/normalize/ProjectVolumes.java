package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Set;

/**
 * Declares the top-level volumes of writable relative mounts. A file can declare such a volume
 * itself to select another one, such as the copy that a failover has left behind.
 */
final class ProjectVolumes {
  private final Mapping declared;
  private final String stack;
  private final LinkedHashMap<String, Entry> volumes;
  private final Set<String> reserved = new HashSet<>();

  /** Starts with the volumes that the file declares. */
  ProjectVolumes(Mapping declared, String stack) {
    this.declared = declared;
    this.stack = stack;
    volumes = new LinkedHashMap<>(declared.entries());
  }

  /** Returns all top-level volumes. */
  Mapping toMapping(Position at) {
    return new Mapping(at, volumes);
  }

  /**
   * Reserves the key of a source's volume.
   *
   * @throws IOException if another source has the key, or its declaration has other settings
   */
  void reserve(String key) throws IOException {
    if (declared.get(key).isPresent()) {
      if (!Set.of("name", "external").containsAll(declared.at(key).fields().keySet())) {
        throw new IOException("its volume, '" + key + "', can only set 'name' and 'external'");
      }
    } else if (!reserved.add(key)) {
      throw new IOException("the name of its volume, '" + key + "', is in use; rename the path");
    }
  }

  /** Returns whether the file declares a volume, and states that it already has its data. */
  boolean isExternal(String key) {
    return declared.at(key).at("external").text().equals("true");
  }

  /** Returns the steps that replace the initial content of a directory that cannot be sent. */
  String describeCopy(String key, String directory) {
    return ("To bring its data, unless 'skep volume ls' already lists %1$s_%2$s, stop the programs"
            + " that write to the directory, copy it to a node, and run 'docker run --rm --mount"
            + " \"type=bind,src=%3$s,dst=/from,ro\" -v %1$s_%2$s:/to busybox cp -a /from/. /to' there."
            + " Then add this entry to the top-level 'volumes': %2$s: {name:"
            + " \"${COMPOSE_PROJECT_NAME}_%2$s\", external: true}")
        .formatted(stack, key, directory);
  }

  /**
   * Returns the key of the volume in which a service keeps a single file. Most such files are only
   * read, so each slot has its own volume, and the replicas can run on different nodes. A service
   * whose slots come and go shares the volume of the first slot.
   */
  String ofFile(String key, Tree service, Position at) {
    if (declared.get(key).isPresent()) {
      return key;
    } else if (hasFixedSlots(service)) {
      Scalar name = Scalar.text(at, stack + "_" + key + "-{{.Task.Slot}}");
      volumes.put(key, new Entry(at, Mapping.empty(at).with("name", name)));
      return key;
    }
    return declare(key + (isGlobal(service) ? "-global" : "-1"), at);
  }

  /** Declares a volume with the default settings unless it exists, and returns its key. */
  String declare(String key, Position at) {
    volumes.putIfAbsent(key, new Entry(at, Mapping.empty(at)));
    return key;
  }

  /** Returns whether the tasks of a service have several copies of a single file. */
  boolean splitsFile(String key, Tree service) {
    boolean hasReplicas =
        !Set.of("", "0", "1").contains(service.at("deploy").at("replicas").text());
    return isGlobal(service)
        || (hasReplicas && hasFixedSlots(service) && declared.get(key).isEmpty());
  }

  private static boolean hasFixedSlots(Tree service) {
    return Set.of("", "replicated").contains(service.at("deploy").at("mode").text())
        && !service.at("x-skep").at("autoscale").isPresent();
  }

  static boolean isGlobal(Tree service) {
    return service.at("deploy").at("mode").text().startsWith("global");
  }
}
