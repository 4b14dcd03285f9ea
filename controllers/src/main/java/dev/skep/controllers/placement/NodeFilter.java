package dev.skep.controllers.placement;

/**
 * The filters that can exclude a node from running a task, in the order in which Swarm checks them.
 * Only the first failed filter is reported.
 */
enum NodeFilter {
  READY("not available for new tasks"),
  RESOURCES("insufficient resources"),
  PLUGINS("missing plugin"),
  CONSTRAINTS("scheduling constraints not satisfied"),
  PLATFORM("unsupported platform"),
  ENGINE_VERSION("unsupported engine version"),
  ENCRYPTION("encrypted networks not supported"),
  HOST_PORTS("host-mode port already in use"),
  MAX_REPLICAS("max replicas per node limit exceed"),
  AFFINITY("placement rules not satisfied"),
  /** Excludes a node only while a task can run on another one. */
  DISK_PRESSURE("disk pressure");

  private final String message;

  NodeFilter(String message) {
    this.message = message;
  }

  /** Returns Swarm's message for the given number of nodes that failed this filter. */
  String explain(int nodes) {
    String nodeCount = nodes == 1 ? "1 node" : nodes + " nodes";
    return switch (this) {
      case READY -> nodeCount + " " + message;
      case MAX_REPLICAS -> message;
      case RESOURCES,
          PLUGINS,
          CONSTRAINTS,
          PLATFORM,
          ENGINE_VERSION,
          ENCRYPTION,
          HOST_PORTS,
          AFFINITY,
          DISK_PRESSURE ->
          message + " on " + nodeCount;
    };
  }
}
