package dev.skep.agent.docker;

import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.EngineOptions.Namespaces;
import dev.skep.api.model.EngineOptions.Tuning;
import dev.skep.api.tree.Mapping;
import dev.skep.api.tree.RecordBuilder;
import dev.skep.api.tree.Tree;
import java.util.List;

/** Puts what a container asks of the engine itself into the request for it. */
final class EngineSettings {
  private EngineSettings() {}

  /** Adds the options to what the engine's API calls {@code HostConfig}. */
  static void apply(EngineOptions options, RecordBuilder host) {
    host.put("Privileged", Tree.of(options.privileged()))
        .say("Devices", Tree.of(options.devices().stream().map(EngineSettings::device).toList()))
        .say(
            "DeviceRequests",
            Tree.of(options.deviceRequests().stream().map(EngineSettings::request).toList()))
        .say("DeviceCgroupRules", Tree.ofTexts(options.deviceRules()))
        .say("SecurityOpt", Tree.ofTexts(options.securityOptions()))
        .say("Annotations", Tree.ofPairs(options.annotations()))
        .say("StorageOpt", Tree.ofPairs(options.storageOptions()))
        .say("ShmSize", amount(options.shmBytes()))
        .say("Runtime", Tree.of(options.runtime()));
    namespaces(options.namespaces(), host);
    tuning(options.tuning(), host);
  }

  /** A number that counts only if it is positive; 0 leaves the choice to the engine. */
  static Tree amount(long value) {
    return Tree.of(Math.max(0, value));
  }

  private static void namespaces(Namespaces namespaces, RecordBuilder host) {
    host.say("IpcMode", Tree.of(namespaces.ipc()))
        .say("PidMode", Tree.of(namespaces.pid()))
        .say("UTSMode", Tree.of(namespaces.uts()))
        .say("UsernsMode", Tree.of(namespaces.user()))
        .say("CgroupnsMode", Tree.of(namespaces.cgroup()))
        .say("CgroupParent", Tree.of(namespaces.cgroupParent()));
  }

  private static void tuning(Tuning tuning, RecordBuilder host) {
    host.say("CpuShares", amount(tuning.cpuShares()))
        .say("CpuPeriod", amount(tuning.cpuPeriod()))
        .say("CpuQuota", amount(tuning.cpuQuota()))
        .say("CpuRealtimePeriod", amount(tuning.cpuRealtimePeriod()))
        .say("CpuRealtimeRuntime", amount(tuning.cpuRealtimeRuntime()))
        .say("CpusetCpus", Tree.of(tuning.cpuset()))
        .say("MemorySwap", Tree.of(tuning.memorySwapBytes()))
        .say("OomKillDisable", Tree.of(tuning.oomKillDisable()))
        .say("OomScoreAdj", Tree.of(tuning.oomScoreAdj()))
        .say("BlkioWeight", amount(tuning.blockIoWeight()));
    if (tuning.memorySwappiness() != null) {
      host.put("MemorySwappiness", Tree.of(tuning.memorySwappiness()));
    }
  }

  private static Mapping device(EngineOptions.Device device) {
    return new RecordBuilder()
        .put("PathOnHost", Tree.of(device.host()))
        .put("PathInContainer", Tree.of(device.container()))
        .put("CgroupPermissions", Tree.of(device.permissions()))
        .build();
  }

  private static Mapping request(EngineOptions.DeviceRequest request) {
    return new RecordBuilder()
        .put("Driver", Tree.of(request.driver()))
        // One set of capabilities that a device must have all of.
        .put("Capabilities", Tree.of(List.of(Tree.ofTexts(request.capabilities()))))
        .put("Options", Tree.ofPairs(request.options()))
        .say("DeviceIDs", Tree.ofTexts(request.ids()))
        // The engine refuses a request with both ids and a count.
        .say("Count", Tree.of(request.ids().isEmpty() ? request.count() : 0))
        .build();
  }
}
