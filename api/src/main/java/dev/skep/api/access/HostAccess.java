package dev.skep.api.access;

import dev.skep.api.model.Access.Grant;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.LogDriver;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Volume;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the settings of a service that reach beyond its containers. Each list in this class names
 * the harmless values, so an unknown value requires a grant.
 */
final class HostAccess {
  /** The engine's default capabilities, which a service may add back after dropping all. */
  private static final Set<String> CAPABILITIES =
      names(
          "AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP"
              + " SETGID SETPCAP SETUID SYS_CHROOT");

  /** Kernel parameters that affect only the container's own namespaces. */
  private static final Set<String> SYSCTLS =
      names(
          "kernel.shm_rmid_forced net.core.somaxconn net.ipv4.ip_local_port_range"
              + " net.ipv4.ip_local_reserved_ports net.ipv4.ip_unprivileged_port_start"
              + " net.ipv4.ping_group_range net.ipv4.tcp_fin_timeout net.ipv4.tcp_keepalive_intvl"
              + " net.ipv4.tcp_keepalive_probes net.ipv4.tcp_keepalive_time net.ipv4.tcp_syncookies"
              + " net.ipv6.conf.all.disable_ipv6");

  private static final Set<String> SECURITY_OPTIONS =
      names("no-new-privileges no-new-privileges:true no-new-privileges=true");

  /** The other limits, {@code nice} and {@code rtprio}, let a process starve the host. */
  private static final Set<String> ULIMITS =
      names("core cpu data fsize locks memlock msgqueue nofile nproc rss rttime sigpending stack");

  /** The other drivers make the engine connect to sockets and read files on the host. */
  private static final Set<String> LOG_DRIVERS = Set.of("", "json-file", "local", "none");

  /** Options are checked too, because they apply to the host's default driver if none is set. */
  private static final Set<String> LOG_OPTIONS =
      names(
          "compress env env-regex labels labels-regex max-buffer-size max-file max-size mode tag");

  private static final Set<String> TMPFS_OPTIONS =
      names("exec gid mode noatime nodev noexec nosuid nr_inodes ro rw size uid");

  /** Nodes use volume labels with this prefix to track volume moves. */
  private static final String RESERVED_LABEL_PREFIX = "dev.skep.";

  private static final Set<String> PRIVATE_MODES = Set.of("", "none", "private", "shareable");

  /**
   * A node takes over a published port as soon as it is free, for example while sshd restarts.
   * System ports are therefore reserved for the host, except for those of a web server.
   */
  private static final int FIRST_USER_PORT = 1024;

  private static final Set<Integer> OPEN_SYSTEM_PORTS = Set.of(0, 80, 443);

  private final List<RequiredGrant> found = new ArrayList<>();

  private HostAccess() {}

  private static Set<String> names(String names) {
    return Set.of(names.split(" "));
  }

  /** Returns the settings of a service that require a grant. */
  static List<RequiredGrant> of(ServiceSpec spec) {
    HostAccess access = new HostAccess();
    ContainerSpec container = spec.task().container();
    container.mounts().forEach(access::mount);
    access.container(container);
    access.engine(container.engine());
    access.namespaces(container.engine().namespaces());
    spec.endpoint().ports().forEach(access::port);
    if (spec.task().networks().stream().anyMatch(it -> it.network().equals(Network.HOST))) {
      access.require(Grant.HOST_NETWORK, "the host network");
    }
    String dedicated = spec.task().placement().dedicated();
    if (!dedicated.isEmpty()) {
      access.require(Grant.DEDICATED_NODES, "'dedicated: " + dedicated + "'");
    }
    return access.found;
  }

  private void mount(Mount mount) {
    if (mount.type() != Mount.Type.VOLUME && mount.type() != Mount.Type.TMPFS) {
      require(Grant.BIND_MOUNTS, "the bind mount at " + mount.target());
    }
    // The options of the local driver are passed to mount(2), so they can bind any host path.
    if (!mount.volumeOptions().isEmpty()
        || !(mount.volumeDriver().isEmpty() || mount.volumeDriver().equals("local"))) {
      require(Grant.BIND_MOUNTS, "the driver or driver options of the volume at " + mount.target());
    }
    for (String label : mount.volumeLabels().keySet()) {
      privilegedIf(
          label.startsWith(RESERVED_LABEL_PREFIX) && !label.equals(Volume.PIN_LABEL),
          "the reserved volume label " + label);
    }
    for (String options : mount.tmpfsOptions()) {
      List<String> names =
          Arrays.stream(options.split(",")).map(option -> option.split("=", 2)[0]).toList();
      allowOnly(TMPFS_OPTIONS, names, "tmpfs option ");
    }
  }

  private void container(ContainerSpec container) {
    for (String capability : container.capabilitiesAdd()) {
      String name = capability.toUpperCase(Locale.ROOT);
      privilegedIf(
          !CAPABILITIES.contains(name.startsWith("CAP_") ? name.substring("CAP_".length()) : name),
          "capability " + name);
    }
    privilegedIf(
        container.hooks().stream().anyMatch(LifecycleHook::privileged), "a privileged hook");
    allowOnly(SYSCTLS, container.sysctls().keySet(), "sysctl ");
    container.ulimits().forEach(limit -> allowOnly(ULIMITS, List.of(limit.name()), "ulimit "));
    @Nullable LogDriver log = container.log();
    if (log != null) {
      allowOnly(LOG_DRIVERS, List.of(log.name()), "log driver ");
      allowOnly(LOG_OPTIONS, log.options().keySet(), "log option ");
    }
  }

  private void engine(EngineOptions engine) {
    privilegedIf(engine.privileged(), "privileged mode");
    privilegedIf(
        !engine.devices().isEmpty()
            || !engine.deviceRequests().isEmpty()
            || !engine.deviceRules().isEmpty(),
        "access to devices");
    privilegedIf(
        !SECURITY_OPTIONS.containsAll(engine.securityOptions()),
        "a security option other than no-new-privileges");
    privilegedIf(!engine.runtime().isEmpty(), "choosing a runtime");
    privilegedIf(!engine.annotations().isEmpty(), "a runtime annotation");
    allowOnly(Set.of("size"), engine.storageOptions().keySet(), "storage option ");
    EngineOptions.Tuning tuning = engine.tuning();
    privilegedIf(
        tuning.oomKillDisable() || tuning.oomScoreAdj() < 0, "protection from the OOM killer");
    privilegedIf(
        tuning.cpuRealtimePeriod() != 0 || tuning.cpuRealtimeRuntime() != 0,
        "real-time scheduling");
  }

  private void namespaces(EngineOptions.Namespaces modes) {
    privilegedIf(!PRIVATE_MODES.contains(modes.ipc()), "a shared IPC namespace");
    privilegedIf(!PRIVATE_MODES.contains(modes.cgroup()), "a shared cgroup namespace");
    privilegedIf(!modes.pid().isEmpty(), "a shared PID namespace");
    privilegedIf(!modes.uts().isEmpty(), "a shared UTS namespace");
    privilegedIf(!modes.user().isEmpty(), "a shared user namespace");
    privilegedIf(!modes.cgroupParent().isEmpty(), "choosing a parent cgroup");
  }

  private void port(PublishedPort port) {
    if (port.mode() != PublishMode.INGRESS) {
      require(Grant.HOST_PORTS, "publishing port " + port.target() + " in host mode");
    } else if (port.published() < FIRST_USER_PORT
        && !OPEN_SYSTEM_PORTS.contains(port.published())) {
      require(Grant.HOST_PORTS, "publishing the system port " + port.published());
    }
  }

  private void allowOnly(Set<String> harmless, Collection<String> values, String prefix) {
    for (String value : values) {
      if (!harmless.contains(value)) {
        require(Grant.PRIVILEGED, prefix + value);
      }
    }
  }

  private void privilegedIf(boolean condition, String setting) {
    if (condition) {
      require(Grant.PRIVILEGED, setting);
    }
  }

  private void require(Grant grant, String setting) {
    found.add(new RequiredGrant(grant, setting));
  }
}
