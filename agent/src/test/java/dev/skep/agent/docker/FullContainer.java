package dev.skep.agent.docker;

import dev.skep.agent.Tasks;
import dev.skep.agent.files.TaskFiles.TaskFile;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ContainerSpecBuilder;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Builds a container request in which every field is set. */
final class FullContainer {
  private FullContainer() {}

  static ContainerRequest request() throws RuntimeFailure.Rejected {
    Overlay[] networks = {Tasks.overlay(1, "front.net"), Tasks.overlay(2, "back")};
    List<PublishedPort> ports =
        List.of(
            new PublishedPort(Protocol.TCP, 80, 8080, PublishMode.HOST),
            new PublishedPort(Protocol.TCP, 80, 0, PublishMode.HOST),
            new PublishedPort(Protocol.UDP, 53, 53, PublishMode.HOST),
            new PublishedPort(Protocol.SCTP, 9, 99, PublishMode.HOST));
    var resources =
        new TaskSpec.Resources(
            new TaskSpec.Amount(1_500_000_000, 1L << 33, 77, Map.of()),
            new TaskSpec.Amount(0, 0, 0, Map.of("gpu", 2L)));
    AssignedTask task =
        Tasks.onNetwork(
            Tasks.task(1, FullContainer::container, List.of(), ports, resources), networks);
    return new ContainerRequest(
        task,
        Tasks.NODE,
        Tasks.HOST,
        List.of(new TaskFile(Path.of("/run/skep/key"), "/run/secrets/key")),
        Endpoints.of(task, List.of(networks), Overlay::name));
  }

  private static ContainerSpecBuilder container(ContainerSpecBuilder container) {
    return container
        .command(List.of("sh", "-c"))
        .args(List.of("echo \"ü\"\n"))
        .env(List.of("A=1"))
        .workingDir("/srv")
        .user("1:2")
        .groups(List.of("3"))
        .hostname("web")
        .labels(Map.of("a.b", "c"))
        .stopSignal("SIGUSR1")
        .stopGracePeriod(Duration.ZERO)
        .init(false)
        .readOnly(true)
        .tty(true)
        .openStdin(true)
        .mounts(mounts())
        .healthCheck(
            new ContainerSpec.HealthCheck(
                List.of("CMD", "true"),
                Duration.ofSeconds(1),
                Duration.ofSeconds(2),
                Duration.ofSeconds(3),
                Duration.ofSeconds(4),
                5))
        .capabilitiesAdd(List.of("cap_net_admin"))
        .capabilitiesDrop(List.of("ALL"))
        .sysctls(Map.of("net.ipv4.ip_forward", "1"))
        .ulimits(List.of(new ContainerSpec.Ulimit("core", 0, -1)))
        .extraHosts(List.of("10.0.0.1 a b"))
        .dns(new ContainerSpec.Dns(List.of("10.0.0.2"), List.of("example"), List.of("ndots:2")))
        .log(new ContainerSpec.LogDriver("local", Map.of("max-size", "1m")))
        .engine(engine());
  }

  private static List<Mount> mounts() {
    return List.of(
        Mount.of(Mount.Type.BIND, "/a", "/bind", true).withPropagation("rslave"),
        Mount.of(Mount.Type.VOLUME, "v", "/volume", false)
            .withNoCopy(true)
            .withSubpath("part")
            .withVolumeLabels(Map.of("l.m", "n"))
            .withVolumeOptions(Map.of("type", "nfs")),
        Mount.of(Mount.Type.VOLUME, "", "/anonymous", false),
        Mount.of(Mount.Type.TMPFS, "", "/tmp", false).withTmpfsSizeBytes(4096).withTmpfsMode(0700),
        Mount.of(Mount.Type.TMPFS, "", "/bin.d", false).withTmpfsOptions(List.of("exec")));
  }

  private static EngineOptions engine() {
    return new EngineOptions(
        true,
        List.of(new EngineOptions.Device("/dev/null", "/dev/nothing", "rw")),
        List.of(
            new EngineOptions.DeviceRequest(
                "nvidia", -1, List.of(), List.of("gpu"), Map.of("o", "p")),
            new EngineOptions.DeviceRequest("cdi", 1, List.of("id"), List.of(), Map.of())),
        List.of("c 1:3 mr"),
        List.of("no-new-privileges"),
        Map.of("x.y", "z"),
        Map.of("size", "1G"),
        new EngineOptions.Namespaces("ipc", "pid", "uts", "user", "cgroup", "parent"),
        new EngineOptions.Tuning(11, 12, 13, 14, 15, "0-1", -1, 0, true, -16, 17),
        18,
        "runc",
        "example.org",
        EngineOptions.PullPolicy.MISSING);
  }
}
