package dev.skep.agent.docker;

import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.EngineOptions.Namespaces;
import dev.skep.api.model.EngineOptions.Tuning;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.util.List;

/** Maps a container's engine-specific options to fields of the container create request. */
final class EngineOptionsMapper {
  private EngineOptionsMapper() {}

  /** Adds the options to the {@code HostConfig} object of the request. */
  static void apply(EngineOptions options, JsonObjectBuilder host) {
    host.put("Privileged", Tree.of(options.privileged()))
        .putIfNotEmpty(
            "Devices",
            Tree.of(options.devices().stream().map(EngineOptionsMapper::device).toList()))
        .putIfNotEmpty(
            "DeviceRequests",
            Tree.of(options.deviceRequests().stream().map(EngineOptionsMapper::request).toList()))
        .putIfNotEmpty("DeviceCgroupRules", Tree.ofStrings(options.deviceRules()))
        .putIfNotEmpty("SecurityOpt", Tree.ofStrings(options.securityOptions()))
        .putIfNotEmpty("Annotations", Tree.ofStringMap(options.annotations()))
        .putIfNotEmpty("StorageOpt", Tree.ofStringMap(options.storageOptions()))
        .putIfNotEmpty("ShmSize", nonNegative(options.shmBytes()))
        .putIfNotEmpty("Runtime", Tree.of(options.runtime()));
    namespaces(options.namespaces(), host);
    tuning(options.tuning(), host);
  }

  /**
   * Converts a numeric option, replacing a negative value with 0, which selects the engine's
   * default.
   */
  static Tree nonNegative(long value) {
    return Tree.of(Math.max(0, value));
  }

  private static void namespaces(Namespaces namespaces, JsonObjectBuilder host) {
    host.putIfNotEmpty("IpcMode", Tree.of(namespaces.ipc()))
        .putIfNotEmpty("PidMode", Tree.of(namespaces.pid()))
        .putIfNotEmpty("UTSMode", Tree.of(namespaces.uts()))
        .putIfNotEmpty("UsernsMode", Tree.of(namespaces.user()))
        .putIfNotEmpty("CgroupnsMode", Tree.of(namespaces.cgroup()))
        .putIfNotEmpty("CgroupParent", Tree.of(namespaces.cgroupParent()));
  }

  private static void tuning(Tuning tuning, JsonObjectBuilder host) {
    host.putIfNotEmpty("CpuShares", nonNegative(tuning.cpuShares()))
        .putIfNotEmpty("CpuPeriod", nonNegative(tuning.cpuPeriod()))
        .putIfNotEmpty("CpuQuota", nonNegative(tuning.cpuQuota()))
        .putIfNotEmpty("CpuRealtimePeriod", nonNegative(tuning.cpuRealtimePeriod()))
        .putIfNotEmpty("CpuRealtimeRuntime", nonNegative(tuning.cpuRealtimeRuntime()))
        .putIfNotEmpty("CpusetCpus", Tree.of(tuning.cpuset()))
        .putIfNotEmpty("MemorySwap", Tree.of(tuning.memorySwapBytes()))
        .putIfNotEmpty("OomKillDisable", Tree.of(tuning.oomKillDisable()))
        .putIfNotEmpty("OomScoreAdj", Tree.of(tuning.oomScoreAdj()))
        .putIfNotEmpty("BlkioWeight", nonNegative(tuning.blockIoWeight()));
    if (tuning.memorySwappiness() != null) {
      host.put("MemorySwappiness", Tree.of(tuning.memorySwappiness()));
    }
  }

  private static Mapping device(EngineOptions.Device device) {
    return new JsonObjectBuilder()
        .put("PathOnHost", Tree.of(device.host()))
        .put("PathInContainer", Tree.of(device.container()))
        .put("CgroupPermissions", Tree.of(device.permissions()))
        .build();
  }

  private static Mapping request(EngineOptions.DeviceRequest request) {
    return new JsonObjectBuilder()
        .put("Driver", Tree.of(request.driver()))
        // The list contains a single capability set, so a device must support all of the requested
        // capabilities.
        .put("Capabilities", Tree.of(List.of(Tree.ofStrings(request.capabilities()))))
        .put("Options", Tree.ofStringMap(request.options()))
        .putIfNotEmpty("DeviceIDs", Tree.ofStrings(request.ids()))
        // The engine rejects a request that has both device IDs and a count.
        .putIfNotEmpty("Count", Tree.of(request.ids().isEmpty() ? request.count() : 0))
        .build();
  }
}
