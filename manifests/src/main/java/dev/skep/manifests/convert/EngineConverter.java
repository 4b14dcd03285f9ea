package dev.skep.manifests.convert;

import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.EngineOptions.Device;
import dev.skep.api.model.EngineOptions.DeviceRequest;
import dev.skep.api.model.EngineOptions.Namespaces;
import dev.skep.api.model.EngineOptions.PullPolicy;
import dev.skep.api.model.EngineOptions.Tuning;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.values.ByteSize;
import dev.skep.manifests.values.GoDuration;
import dev.skep.manifests.values.InvalidValueException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Converts a service's engine options, which are Docker Engine container settings that Swarm
 * services do not support.
 */
record EngineConverter(Fields service) {
  private static final Set<String> IPC_MODES = Set.of("none", "private", "shareable", "host");
  private static final Set<String> HOST_ONLY = Set.of("host");
  private static final Set<String> CGROUP_MODES = Set.of("host", "private");
  private static final String ALL_PERMISSIONS = "rwm";
  private static final String GPU = "gpu";

  /** The value for "all" or "no limit", which {@code docker compose config} also prints. */
  private static final String UNLIMITED = "-1";

  EngineOptions convert() {
    List<Device> devices = new ArrayList<>();
    List<DeviceRequest> requests = new ArrayList<>();
    devices(devices, requests);
    service.mappings("gpus").forEach(request -> requests.add(request(request, List.of(GPU))));
    service.within("deploy").within("resources").within("reservations").mappings("devices").stream()
        .map(request -> request(request, List.of()))
        .forEach(requests::add);
    return new EngineOptions(
        service.isSet("privileged"),
        devices,
        requests,
        service.texts("device_cgroup_rules"),
        service.texts("security_opt"),
        service.pairs("annotations"),
        service.pairs("storage_opt"),
        namespaces(),
        tuning(),
        bytes("shm_size"),
        service.text("runtime"),
        service.text("domainname"),
        pullPolicy());
  }

  private void devices(List<Device> devices, List<DeviceRequest> requests) {
    for (Fields device : service.mappings("devices")) {
      String source = device.text("source");
      String target = device.text("target");
      String permissions = device.text("permissions");
      if (!permissions.chars().allMatch(each -> ALL_PERMISSIONS.indexOf(each) >= 0)) {
        device.reject("permissions", "device permissions must be a combination of r, w and m");
      }
      if (source.startsWith("/")) {
        devices.add(
            new Device(
                source,
                target.isEmpty() ? source : target,
                permissions.isEmpty() ? ALL_PERMISSIONS : permissions));
      } else {
        requests.add(new DeviceRequest("cdi", 0, List.of(source), List.of(), Map.of()));
      }
    }
  }

  private static DeviceRequest request(Fields request, List<String> impliedCapabilities) {
    List<String> ids = request.texts("device_ids");
    List<String> capabilities = request.texts("capabilities");
    String count = request.text("count");
    if (!ids.isEmpty() && !count.isEmpty()) {
      request.reject(
          "count", "'count' and 'device_ids' are mutually exclusive; remove one of them");
    }
    if (capabilities.isEmpty() && impliedCapabilities.isEmpty()) {
      request
          .problems()
          .error(
              request.position(),
              "a device reservation requires 'capabilities', for example [gpu]");
    }
    int number = DeviceRequest.ALL;
    if (!ids.isEmpty()) {
      number = 0;
    } else if (!List.of("", "all", UNLIMITED).contains(count)) {
      number = request.count("count", Integer.MAX_VALUE, 1);
    }
    return new DeviceRequest(
        request.text("driver"),
        number,
        ids,
        Stream.concat(capabilities.stream(), impliedCapabilities.stream()).distinct().toList(),
        request.pairs("options"));
  }

  private Namespaces namespaces() {
    String cgroup = oneOf("cgroup", CGROUP_MODES);
    return new Namespaces(
        oneOf("ipc", IPC_MODES),
        oneOf("pid", HOST_ONLY),
        oneOf("uts", HOST_ONLY),
        oneOf("userns_mode", HOST_ONLY),
        cgroup.isEmpty() ? oneOf("cgroupns_mode", CGROUP_MODES) : cgroup,
        service.text("cgroup_parent"));
  }

  private String oneOf(String key, Set<String> allowed) {
    String value = service.text(key);
    if (value.isEmpty() || allowed.contains(value)) {
      return value;
    }
    String choices = String.join(", ", allowed.stream().sorted().toList());
    boolean refersToContainer = value.startsWith("service:") || value.startsWith("container:");
    service.reject(
        key,
        refersToContainer
            ? ("'%s' cannot refer to another container because tasks are scheduled independently;"
                    + " use one of %s")
                .formatted(key, choices)
            : "'" + key + "' must be one of " + choices + ", not '" + value + "'");
    return "";
  }

  private Tuning tuning() {
    boolean hasSwappiness = !List.of("", UNLIMITED).contains(service.text("mem_swappiness"));
    return new Tuning(
        service.count("cpu_shares", Integer.MAX_VALUE, 0),
        micros("cpu_period"),
        service.text("cpu_quota").equals(UNLIMITED) ? 0 : micros("cpu_quota"),
        micros("cpu_rt_period"),
        micros("cpu_rt_runtime"),
        service.text("cpuset"),
        service.text("memswap_limit").equals(UNLIMITED) ? -1 : bytes("memswap_limit"),
        hasSwappiness ? service.count("mem_swappiness", 100, 0) : null,
        service.isSet("oom_kill_disable"),
        oomScore(),
        service.within("blkio_config").count("weight", Integer.MAX_VALUE, 0));
  }

  private int oomScore() {
    String text = service.text("oom_score_adj");
    try {
      return text.isEmpty() ? 0 : new BigDecimal(text).intValueExact();
    } catch (ArithmeticException | NumberFormatException e) {
      service.reject("oom_score_adj", "'oom_score_adj' must be an integer");
      return 0;
    }
  }

  /**
   * Parses a value in microseconds. The value is either a plain number of microseconds or a
   * duration with a unit.
   */
  private long micros(String key) {
    String text = service.text(key);
    try {
      if (text.isEmpty()) {
        return 0;
      }
      return text.chars().allMatch(Character::isDigit)
          ? service.count(key, Long.MAX_VALUE).orElse(0)
          : GoDuration.parse(text).toNanos() / 1_000;
    } catch (InvalidValueException | ArithmeticException e) {
      service.reject(
          key,
          "'" + key + "' must be a number of microseconds or a duration such as 50ms, not " + text);
      return 0;
    }
  }

  private long bytes(String key) {
    String text = service.text(key);
    try {
      return text.isEmpty() ? 0 : ByteSize.parse(text);
    } catch (InvalidValueException e) {
      service.reject(key, "'" + key + "': " + e.problem());
      return 0;
    }
  }

  private PullPolicy pullPolicy() {
    if (ImageUpdateConverter.isPeriodic(service.text("pull_policy"))) {
      return PullPolicy.DEFAULT;
    }
    return switch (service.text("pull_policy")) {
      case "" -> PullPolicy.DEFAULT;
      case "missing", "if_not_present" -> PullPolicy.MISSING;
      case "always" -> PullPolicy.ALWAYS;
      case "never" -> PullPolicy.NEVER;
      case "build" -> {
        service
            .problems()
            .warning(
                service.at("pull_policy"),
                "'pull_policy: build' is ignored because the cluster does not build images; use 'skep apply --build'");
        yield PullPolicy.DEFAULT;
      }
      default -> {
        service.reject(
            "pull_policy",
            "'pull_policy' must be one of always, missing, never, daily, weekly, every_DURATION, refresh, not '"
                + service.text("pull_policy")
                + "'");
        yield PullPolicy.DEFAULT;
      }
    };
  }
}
