package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Container options that Swarm services do not support. They either reduce the container's
 * isolation or refer to host devices and settings. An empty, zero, or null component means that the
 * engine's default is used. The semantics match {@code HostConfig} in the Docker Engine API.
 *
 * @param privileged whether the container has all capabilities and access to all host devices
 * @param devices the host devices to expose
 * @param deviceRequests requests for devices that an engine driver selects, such as GPUs
 * @param deviceRules the device cgroup rules, for example {@code c 1:3 mr}
 * @param securityOptions the security options, for example {@code no-new-privileges:true}
 * @param annotations the annotations passed to the OCI runtime
 * @param storageOptions the storage driver options, for example {@code size=1G}
 * @param namespaces the namespaces that the container shares with the host
 * @param tuning resource shares and limits in addition to {@link TaskSpec.Resources}
 * @param shmBytes the size of {@code /dev/shm}, in bytes
 * @param runtime the name of the OCI runtime
 * @param domainName the container's domain name
 * @param pull the image pull policy
 */
@Withers
public record EngineOptions(
    boolean privileged,
    List<Device> devices,
    List<DeviceRequest> deviceRequests,
    List<String> deviceRules,
    List<String> securityOptions,
    Map<String, String> annotations,
    Map<String, String> storageOptions,
    Namespaces namespaces,
    Tuning tuning,
    long shmBytes,
    String runtime,
    String domainName,
    PullPolicy pull)
    implements EngineOptionsBuilder.With {
  private static final EngineOptions NONE =
      EngineOptionsBuilder.builder()
          .namespaces(Namespaces.defaults())
          .tuning(Tuning.none())
          .pull(PullPolicy.DEFAULT)
          .build();

  public EngineOptions {
    devices = Immutable.list(devices);
    deviceRequests = Immutable.list(deviceRequests);
    deviceRules = Immutable.list(deviceRules);
    securityOptions = Immutable.list(securityOptions);
    annotations = Immutable.map(annotations);
    storageOptions = Immutable.map(storageOptions);
    runtime = Immutable.string(runtime);
    domainName = Immutable.string(domainName);
  }

  /** Returns options that use the engine's defaults for everything. */
  public static EngineOptions none() {
    return NONE;
  }

  /**
   * Returns a copy with the given OOM score adjustment. The kernel kills processes with higher
   * scores first when it runs out of memory.
   */
  public EngineOptions withOomScoreAdj(int score) {
    return withTuning(tuning.withOomScoreAdj(score));
  }

  /**
   * A host device that is exposed to the container.
   *
   * @param host the path on the host, or the qualified name of a CDI device
   * @param container the path in the container
   * @param permissions any combination of {@code r}, {@code w}, and {@code m}
   */
  public record Device(String host, String container, String permissions) {}

  /**
   * A request for host devices, such as GPUs, that are selected by a device driver.
   *
   * @param driver the driver name; empty matches any driver
   * @param count the number of devices; -1 for all devices, or 0 if IDs are specified
   * @param ids the IDs of specific devices
   * @param capabilities the required device capabilities, for example {@code gpu}
   * @param options the driver options
   */
  public record DeviceRequest(
      String driver,
      int count,
      List<String> ids,
      List<String> capabilities,
      Map<String, String> options) {
    /** Special device count that requests all available devices. */
    public static final int ALL = -1;

    public DeviceRequest {
      driver = Immutable.string(driver);
      ids = Immutable.list(ids);
      capabilities = Immutable.list(capabilities);
      options = Immutable.map(options);
    }
  }

  /**
   * A container's namespace modes, in the engine's syntax, for example {@code host}.
   *
   * @param ipc the IPC mode: {@code none}, {@code private}, {@code shareable}, or {@code host}
   * @param pid the PID mode: {@code host} or empty
   * @param uts the UTS mode: {@code host} or empty
   * @param user the user namespace mode: {@code host} or empty
   * @param cgroup the cgroup namespace mode: {@code private} or {@code host}
   * @param cgroupParent the container's parent cgroup
   */
  public record Namespaces(
      String ipc, String pid, String uts, String user, String cgroup, String cgroupParent) {
    private static final Namespaces DEFAULTS = new Namespaces("", "", "", "", "", "");

    public Namespaces {
      ipc = Immutable.string(ipc);
      pid = Immutable.string(pid);
      uts = Immutable.string(uts);
      user = Immutable.string(user);
      cgroup = Immutable.string(cgroup);
      cgroupParent = Immutable.string(cgroupParent);
    }

    /** Returns the engine's default namespace modes. */
    public static Namespaces defaults() {
      return DEFAULTS;
    }
  }

  /**
   * Kernel resource shares and limits for a container.
   *
   * @param cpuShares the relative CPU weight
   * @param cpuPeriod the CFS scheduler period, in microseconds
   * @param cpuQuota the CFS scheduler quota, in microseconds
   * @param cpuRealtimePeriod the real-time scheduler period, in microseconds
   * @param cpuRealtimeRuntime the real-time scheduler runtime, in microseconds
   * @param cpuset the allowed CPUs, for example {@code 0-3,6}
   * @param memorySwapBytes the combined limit for memory and swap; -1 means unlimited
   * @param memorySwappiness the swappiness, from 0 to 100
   * @param oomKillDisable whether the OOM killer is disabled for the container
   * @param oomScoreAdj the OOM score adjustment, from -1000 to 1000
   * @param blockIoWeight the relative block I/O weight, from 10 to 1000
   */
  @Withers
  public record Tuning(
      int cpuShares,
      long cpuPeriod,
      long cpuQuota,
      long cpuRealtimePeriod,
      long cpuRealtimeRuntime,
      String cpuset,
      long memorySwapBytes,
      @Nullable Integer memorySwappiness,
      boolean oomKillDisable,
      int oomScoreAdj,
      int blockIoWeight)
      implements EngineOptionsTuningBuilder.With {
    private static final Tuning NONE = new Tuning(0, 0, 0, 0, 0, "", 0, null, false, 0, 0);

    public Tuning {
      cpuset = Immutable.string(cpuset);
    }

    /** Returns settings that use the engine's defaults for everything. */
    public static Tuning none() {
      return NONE;
    }
  }

  /** Determines when a node pulls an image from its registry. */
  public enum PullPolicy {
    /**
     * Pull a digest only if it is missing. Pull a tag before starting each task, as Swarm does,
     * unless that could replace a locally built image with one from Docker Hub.
     */
    DEFAULT,
    /** Pull only if the image is not present on the node. */
    MISSING,
    /**
     * Pull before starting each task, and fall back to the local image if the registry does not
     * respond.
     */
    ALWAYS,
    /** Never pull. The image must be present on the node. */
    NEVER
  }
}
