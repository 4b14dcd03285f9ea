package dev.skep.api.validation.rules;

import dev.skep.api.engine.EngineOptionValidator;
import dev.skep.api.engine.LogOptions;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ContainerSpec.Ulimit;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.EngineOptions.Tuning;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Amount;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Detects task settings that the Docker Engine would reject on every node. Reporting them at
 * admission avoids a series of failing tasks. Settings that are invalid only on some nodes are
 * reported by those nodes instead.
 */
final class EngineRules {
  /** Smallest memory limit that the engine accepts, in bytes. */
  private static final long MIN_MEMORY_BYTES = 6L << 20;

  /** Smallest CPU limit. The kernel's minimum quota is 1 ms per 100 ms period. */
  private static final long MIN_NANO_CPUS = 10_000_000;

  /** Maximum number of archives in a container. The node keeps their files in memory. */
  private static final int MAX_ARCHIVES = 32;

  private static final long MIN_CFS_MICROS = 1_000;
  private static final long MAX_CFS_PERIOD_MICROS = 1_000_000;
  private static final int MAX_OOM_SCORE = 1_000;
  private static final String HOST = "host";
  private static final String PATH = "task.container.";

  private final TaskSpec task;
  private final ContainerSpec container;
  private final EngineOptions engine;
  private final Violations violations;

  EngineRules(TaskSpec task, Violations violations) {
    this.task = task;
    this.violations = violations;
    container = task.container();
    engine = container.engine();
  }

  void check() {
    report("user", EngineOptionValidator.validateUser(container.user()));
    report("hostname", EngineOptionValidator.validateHostname(container.hostname()));
    report("workingDir", EngineOptionValidator.validateWorkingDirectory(container.workingDir()));
    report("stopSignal", EngineOptionValidator.validateStopSignal(container.stopSignal()));
    container
        .env()
        .forEach(variable ->
            report(envPath(variable), EngineOptionValidator.validateEnvVariable(variable)));
    container.capabilitiesAdd().forEach(name -> checkCapability("capabilitiesAdd", name));
    container.capabilitiesDrop().forEach(name -> checkCapability("capabilitiesDrop", name));
    checkEach(
        "engine.securityOptions",
        engine.securityOptions(),
        EngineOptionValidator::validateSecurityOption);
    checkEach(
        "engine.deviceRules", engine.deviceRules(), EngineOptionValidator::validateDeviceRule);
    container.ulimits().forEach(this::checkUlimit);
    container.secrets().forEach(file -> checkOwner("secrets", file));
    container.configs().forEach(file -> checkOwner("configs", file));
    checkArchives();
    for (int i = 0; i < container.mounts().size(); i++) {
      checkMount("mounts[" + i + "]", container.mounts().get(i));
    }
    checkHostNamespaces();
    if (container.log() != null) {
      checkLogDriver(container.log());
    }
    checkLimits(task.resources().limits());
    checkTuning(task.resources().limits(), engine.tuning());
  }

  private void report(String path, Optional<String> error) {
    reportWithPrefix(path, "", error);
  }

  /**
   * Records a violation with a prefix that names the affected item, because errors in API requests
   * cannot be located by line number.
   */
  private void reportWithPrefix(String path, String prefix, Optional<String> error) {
    error.ifPresent(text -> violations.add(PATH + path, Rule.ENGINE, text, prefix));
  }

  private void checkEach(
      String path, List<String> values, Function<String, Optional<String>> rule) {
    for (int i = 0; i < values.size(); i++) {
      report(path + "[" + i + "]", rule.apply(values.get(i)));
    }
  }

  private void checkCapability(String path, String name) {
    report(path + "[" + name + "]", EngineOptionValidator.validateCapability(name));
  }

  private static String envPath(String variable) {
    return "env[" + variable.split("=", 2)[0] + "]";
  }

  private void checkUlimit(Ulimit limit) {
    String path = "ulimits[" + limit.name() + "]";
    String prefix = "ulimit " + limit.name() + ": ";
    reportWithPrefix(path, prefix, EngineOptionValidator.validateUlimit(limit.name()));
    reportWithPrefix(
        path + ".soft", prefix, EngineOptionValidator.validateUlimit(limit.soft(), limit.hard()));
  }

  private void checkOwner(String files, FileReference file) {
    String path = files + "[" + file.target() + "]";
    reportWithPrefix(
        path + ".uid", file.name() + ": ", EngineOptionValidator.validateFileOwner(file.uid()));
    reportWithPrefix(
        path + ".gid", file.name() + ": ", EngineOptionValidator.validateFileOwner(file.gid()));
  }

  private void checkArchives() {
    Stream.concat(container.secrets().stream(), container.configs().stream())
        .filter(FileReference::archive)
        .skip(MAX_ARCHIVES)
        .findFirst()
        .ifPresent(file ->
            report(
                "secrets[" + file.target() + "]",
                Optional.of(
                    "a service can mount at most %s relative paths; mount their directories instead"
                        .formatted(MAX_ARCHIVES))));
  }

  private void checkMount(String path, Mount mount) {
    if (mount.target().equals("/")) {
      report(path + ".target", Optional.of("cannot mount at '/', the container's root directory"));
    }
    String prefix = "mount " + mount.target() + ": ";
    if (mount.type() == Mount.Type.BIND) {
      reportWithPrefix(
          path + ".propagation",
          prefix,
          EngineOptionValidator.validatePropagation(mount.propagation()));
    } else if (mount.type() == Mount.Type.VOLUME) {
      Map<String, String> options = mount.volumeOptions();
      // A mount without a configuration can refer to an existing volume of any driver.
      boolean local =
          mount.volumeDriver().isEmpty()
              ? !options.isEmpty() || mount.volumeLabels().containsKey(Stack.NAMESPACE_LABEL)
              : mount.volumeDriver().equals(VolumeOptions.LOCAL);
      report(path + ".source", EngineOptionValidator.validateVolumeName(mount.source(), local));
      options.keySet().stream()
          .sorted()
          .forEach(name ->
              reportWithPrefix(
                  path + ".volumeOptions[" + name + "]",
                  prefix,
                  VolumeOptions.validateOptionName(mount.volumeDriver(), name)));
      reportWithPrefix(
          path + ".volumeOptions",
          prefix,
          VolumeOptions.checkRequiredOptions(mount.volumeDriver(), options));
    }
  }

  private void checkHostNamespaces() {
    boolean hostNetwork =
        task.networks().stream().anyMatch(attachment -> attachment.network().equals(HOST));
    boolean hostIpc = engine.namespaces().ipc().equals(HOST);
    // A different runtime may give the container its own kernel, so check sysctls only for the
    // default runtime.
    if (engine.runtime().isEmpty()) {
      container.sysctls().keySet().stream()
          .sorted()
          .forEach(name ->
              report(
                  "sysctls[" + name + "]",
                  EngineOptionValidator.validateSysctl(name, hostNetwork, hostIpc)));
    }
    boolean hasName = !container.hostname().isEmpty() || !engine.domainName().isEmpty();
    if (hasName && engine.namespaces().uts().equals(HOST)) {
      report(
          "engine.namespaces.uts",
          Optional.of(
              "a container in the host's UTS namespace uses the host's hostname; remove either"
                  + " 'hostname' and 'domainname', or 'uts'"));
    }
  }

  private void checkLogDriver(ContainerSpec.LogDriver log) {
    report("log.name", LogOptions.validateDriver(log.name()));
    log.options().entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .forEach(option ->
            report(
                "log.options[" + option.getKey() + "]",
                LogOptions.validateOption(log.name(), option.getKey(), option.getValue())));
  }

  private void checkLimits(Amount limits) {
    String path = "task.resources.limits.";
    violations.require(
        limits.memoryBytes() <= 0 || limits.memoryBytes() >= MIN_MEMORY_BYTES,
        path + "memoryBytes",
        Rule.MIN_MEMORY_LIMIT);
    violations.require(
        limits.nanoCpus() <= 0 || limits.nanoCpus() >= MIN_NANO_CPUS,
        path + "nanoCpus",
        Rule.MIN_CPU_LIMIT);
  }

  private void checkTuning(Amount limits, Tuning tuning) {
    long quota = tuning.cpuQuota();
    long period = tuning.cpuPeriod();
    requireTuning(
        limits.nanoCpus() <= 0 || quota <= 0 && period <= 0,
        quota > 0 ? "cpuQuota" : "cpuPeriod",
        "a CPU limit cannot be combined with 'cpu_quota' or 'cpu_period'; use one or the other");
    requireTuning(
        quota <= 0 || quota >= MIN_CFS_MICROS,
        "cpuQuota",
        "'cpu_quota' must be at least 1000 (1ms)");
    requireTuning(
        period <= 0 || period >= MIN_CFS_MICROS && period <= MAX_CFS_PERIOD_MICROS,
        "cpuPeriod",
        "'cpu_period' must be between 1000 (1ms) and 1000000 (1s)");
    requireTuning(
        Math.abs((long) tuning.oomScoreAdj()) <= MAX_OOM_SCORE,
        "oomScoreAdj",
        "'oom_score_adj' must be between -1000 and 1000");
    requireTuning(
        tuning.blockIoWeight() == 0
            || tuning.blockIoWeight() >= 10 && tuning.blockIoWeight() <= 1_000,
        "blockIoWeight",
        "'weight' must be between 10 and 1000");
    requireTuning(
        tuning.memorySwapBytes() <= 0 || limits.memoryBytes() > 0,
        "memorySwapBytes",
        "'memswap_limit' covers memory plus swap and requires a memory limit; set"
            + " deploy.resources.limits.memory");
    requireTuning(
        tuning.memorySwapBytes() <= 0 || tuning.memorySwapBytes() >= limits.memoryBytes(),
        "memorySwapBytes",
        "'memswap_limit' covers memory plus swap and must not be less than the memory limit");
  }

  private void requireTuning(boolean valid, String name, String error) {
    report("engine.tuning." + name, valid ? Optional.empty() : Optional.of(error));
  }
}
