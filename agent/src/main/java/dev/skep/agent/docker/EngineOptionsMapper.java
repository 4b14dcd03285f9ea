package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.positive;
import static dev.skep.agent.docker.EngineModel.positiveInt;

import com.github.dockerjava.api.model.Device;
import com.github.dockerjava.api.model.DeviceRequest;
import com.github.dockerjava.api.model.HostConfig;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.EngineOptions.Namespaces;
import dev.skep.api.model.EngineOptions.Tuning;
import java.util.List;

/** Maps a container's engine-specific options to fields of the container create request. */
final class EngineOptionsMapper {
  private EngineOptionsMapper() {}

  /** Adds the options to the {@code HostConfig} object of the request. */
  static void apply(EngineOptions options, HostConfig host) {
    host.withPrivileged(options.privileged())
        .withDevices(
            options.devices().stream()
                .map(device -> new Device(device.permissions(), device.container(), device.host()))
                .toList())
        .withDeviceRequests(
            options.deviceRequests().stream().map(EngineOptionsMapper::request).toList())
        .withDeviceCgroupRules(options.deviceRules())
        .withSecurityOpts(options.securityOptions())
        .withAnnotations(options.annotations())
        .withStorageOpt(options.storageOptions())
        .withShmSize(positive(options.shmBytes()))
        .withRuntime(options.runtime());
    namespaces(options.namespaces(), host);
    tuning(options.tuning(), host);
  }

  private static void namespaces(Namespaces namespaces, HostConfig host) {
    host.withIpcMode(namespaces.ipc())
        .withPidMode(namespaces.pid())
        .withUtSMode(namespaces.uts())
        .withUsernsMode(namespaces.user())
        .withCgroupnsMode(namespaces.cgroup())
        .withCgroupParent(namespaces.cgroupParent());
  }

  private static void tuning(Tuning tuning, HostConfig host) {
    host.withCpuShares(positiveInt(tuning.cpuShares()))
        .withCpuPeriod(positive(tuning.cpuPeriod()))
        .withCpuQuota(positive(tuning.cpuQuota()))
        .withCpuRealtimePeriod(positive(tuning.cpuRealtimePeriod()))
        .withCpuRealtimeRuntime(positive(tuning.cpuRealtimeRuntime()))
        .withCpusetCpus(tuning.cpuset())
        .withMemorySwap(tuning.memorySwapBytes() == 0 ? null : tuning.memorySwapBytes())
        .withOomKillDisable(tuning.oomKillDisable() ? true : null)
        .withOomScoreAdj(tuning.oomScoreAdj() == 0 ? null : tuning.oomScoreAdj())
        .withBlkioWeight(positiveInt(tuning.blockIoWeight()));
    if (tuning.memorySwappiness() != null) {
      host.withMemorySwappiness(tuning.memorySwappiness().longValue());
    }
  }

  private static DeviceRequest request(EngineOptions.DeviceRequest request) {
    return new DeviceRequest()
        .withDriver(request.driver())
        // The list contains a single capability set, so a device must support all of the requested
        // capabilities.
        .withCapabilities(List.of(request.capabilities()))
        .withOptions(request.options())
        .withDeviceIds(request.ids())
        // The engine rejects a request that has both device IDs and a count.
        .withCount(request.ids().isEmpty() ? request.count() : null);
  }
}
