package dev.skep.simulation;

import dev.skep.api.model.HostPathInventory;
import dev.skep.api.model.HostPathInventory.Content;
import dev.skep.api.model.HostPathInventory.Finding;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The directories of a host that bind mounts refer to, and the agent's latest findings. */
final class SimHostPaths {
  private final Map<String, Content> contents = new HashMap<>();
  private @Nullable HostPathInventory inventory;

  /** Mounts a network file system at a path. */
  void mountNetwork(String path) {
    contents.put(path, Content.NETWORK);
  }

  /** Adds a file to a directory. */
  void write(String path) {
    contents.putIfAbsent(path, Content.FILES);
  }

  /** Inspects the requested paths, and those that have files. No two hosts have the same files. */
  void inspect(List<String> requested) {
    Map<String, Finding> found = new HashMap<>();
    contents.forEach((path, content) -> {
      if (content == Content.FILES) {
        found.put(path, Finding.of(content));
      }
    });
    requested.forEach(
        path -> found.put(path, Finding.of(contents.getOrDefault(path, Content.EMPTY))));
    inventory = new HostPathInventory(found);
  }

  /** Returns the latest findings, or null if there has been no inspection. */
  @Nullable HostPathInventory inventory() {
    return inventory;
  }
}
