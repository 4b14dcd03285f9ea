package dev.skep.agent.docker;

import static dev.skep.agent.Tasks.fullAssignment;
import static dev.skep.agent.Tasks.incrementalAssignment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.AgentReports;
import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ProxyHost;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ContainerSpecBuilder;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.EngineOptions.PullPolicy;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.PullReport;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import dev.skep.api.wire.agent.SessionMessage.RequestedPulls;
import dev.skep.api.wire.agent.SlotMounts;
import dev.skep.testbed.Images;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.testcontainers.EngineFixture;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.testcontainers.containers.GenericContainer;

/** Tests the Docker runtime against one real engine. Each test must leave no containers behind. */
class DockerRuntimeIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir static Path directory;
  @AutoClose private static EngineFixture fixture;
  @AutoClose private static EngineUnderTest engine;
  private EngineUnderTest.RunningAgent node;

  @BeforeAll
  static void startEngine() throws IOException {
    fixture = new EngineFixture();
    engine = new EngineUnderTest(fixture, directory);
  }

  @BeforeEach
  void startNode() throws IOException {
    node = engine.start();
  }

  @AfterEach
  void cleanUpAndVerifyNoLeftovers() {
    node.agent.assign(fullAssignment());
    await().atMost(TIMEOUT).until(node.agent::isIdle);
    node.close();
    assertThat(fixture.containers()).isEmpty();
    assertThat(engine.taskFiles()).isEmptyDirectory();
  }

  @Test
  void proxyHostRunsCommandsAndReturnsOutputOfFailures() throws Exception {
    AssignedTask task =
        task(1, "skep/pause:1", container -> container).withServiceName(ProxyService.NAME);
    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "running");
    ProxyHost host = node.runtime.proxyHost().orElseThrow();
    ContainerHandle container = host.containers().getFirst().handle();

    assertThat(host.execute(container, List.of("sh", "-c", "echo valid"))).isEmpty();
    assertThat(host.execute(container, List.of("sh", "-c", "echo invalid >&2; exit 1")))
        .contains("invalid\n");
  }

  @Test
  void hookOutlastsAgentRestartAndHangingCommandsAreKilled() throws IOException {
    LifecycleHook start =
        LifecycleHook.of(
            List.of("sh", "-c", "echo run >>/log; until [ -e /go ]; do sleep 0.1; done"), TIMEOUT);
    LifecycleHook stop = LifecycleHook.of(List.of("sleep", "1000"), Duration.ofSeconds(1));
    ReadinessCheck hangsOnce =
        ReadinessCheck.of(List.of("CMD-SHELL", "if mkdir /hung; then sleep 1000; exit 1; fi"))
            .withTimeout(Duration.ofSeconds(2));
    AssignedTask task =
        task(
            1,
            "skep/pause:1",
            it -> it.postStart(List.of(start)).preStop(List.of(stop)).readiness(hangsOnce));
    node.agent.assign(fullAssignment(task));
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(() -> assertThat(engine.exec(task, "cat", "/log")).contains("run"));

    node.close();
    node = engine.start();
    node.agent.assign(fullAssignment(task));
    await()
        .during(Duration.ofSeconds(2))
        .atMost(TIMEOUT)
        .until(() -> engine.exec(task, "cat", "/log").strip().equals("run"));
    engine.exec(task, "touch", "/go");

    node.awaitState(task, "running");
    assertThat(engine.exec(task, "cat", "/log").lines()).hasSize(1);
    assertThat(engine.exec(task, "ps")).doesNotContain("sleep 1000");

    node.agent.assign(fullAssignment(task.withDesired(TaskState.SHUTDOWN)));
    node.awaitState(task, "shutdown");
    assertThat(node.status(task).message()).isEqualTo("pre_stop hook 1 timed out (limit: 1s)");
  }

  @Test
  void describesHost() {
    Node.Description description = node.agent.describe();

    assertThat(description.hostname()).isEqualTo(fixture.info().getName());
    assertThat(description.os()).isEqualTo("linux");
    assertThat(description.nanoCpus())
        .isEqualTo(Objects.requireNonNull(fixture.info().getNCPU()) * 1_000_000_000L);
    assertThat(description.memoryBytes()).isGreaterThan(1L << 28);
    assertThat(description.engineVersion()).isNotEmpty();
    assertThat(description.plugins()).contains("Volume/local", "Network/bridge", "Log/json-file");
    assertThat(description.runtime()).isEqualTo("docker");
  }

  @Test
  void pullsImagesForUpdatesAndReportsRegistryError() {
    AssignedTask available = task(1, "skep/pause:1", container -> container);
    AssignedTask missing = Tasks.task(2, container -> container.image("127.0.0.1:1/absent:1"));

    node.agent.onRequestedPulls(new RequestedPulls(List.of(available, missing), List.of()));

    List<PullResult> results =
        await()
            .atMost(TIMEOUT)
            .until(
                () ->
                    AgentReports.poll(node.agent, PullReport.class)
                        .map(PullReport::results)
                        .orElse(List.of()),
                reported -> reported.size() == 2);
    assertThat(node.agent.describe().pullsBeforeUpdates()).isTrue();
    assertThat(results.getFirst().error()).isEmpty();
    assertThat(results.getLast().error()).contains("connection refused");
    assertThat(fixture.containers()).isEmpty();
  }

  @Test
  void pullsImageAndRunsContainerWithSwarmNameAndLabels() {
    AssignedTask task = task(1, "skep/pause:1", container -> container.labels(Map.of("a", "b")));
    engine.docker("rmi", "-f", fixture.image("skep/pause:1"));

    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "running");

    assertThat(fixture.containers()).containsExactly(task.name());
    assertThat(engine.inspect(task, "{{range $k, $v := .Config.Labels}}{{$k}}={{$v}}\n{{end}}"))
        .contains(
            "a=b\n",
            "com.docker.swarm.node.id=" + Tasks.NODE + "\n",
            "com.docker.swarm.service.id=" + task.service() + "\n",
            "com.docker.swarm.service.name=web\n",
            "com.docker.swarm.task=\n",
            "com.docker.swarm.task.id=" + task.id() + "\n",
            "com.docker.swarm.task.name=" + task.name() + "\n");
    assertThat(node.status(task).container())
        .satisfies(container ->
            assertThat(engine.inspect(task, "{{.Id}} {{.State.Pid}}"))
                .isEqualTo(container.id() + " " + container.pid()));
  }

  @Test
  void pullsImageByDigest() {
    String pinned = fixture.pinned(Images.STANDARD.get(1));
    AssignedTask task = Tasks.task(1, container -> container.image(pinned));

    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "running");

    assertThat(engine.inspect(task, "{{.Config.Image}}")).isEqualTo(pinned);
  }

  @Test
  void taskStaysReadyUntilDesiredStateIsRunning() {
    AssignedTask task = pause(1);

    node.agent.assign(fullAssignment(task.withDesired(TaskState.READY)));
    node.awaitState(task, "ready");
    assertThat(engine.inspect(task, "{{.State.Status}}")).isEqualTo("created");

    node.agent.assign(incrementalAssignment(2, task));
    node.awaitState(task, "running");
  }

  @Test
  void reportsContainerExitUsingSwarmMessages() {
    AssignedTask fails = task(1, "skep/fail:1", container -> container);
    AssignedTask completes = task(2, "skep/job:1", container -> container);
    AssignedTask outOfMemory =
        shell(
            3, "exec dd if=/dev/zero of=/dev/null bs=64M", container -> container, memory(8 << 20));

    node.agent.assign(fullAssignment(fails, completes, outOfMemory));

    node.awaitState(fails, "failed: task: non-zero exit (3)");
    node.awaitState(completes, "complete");
    // Whether the engine detects the OOM kill in time depends on its version.
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(node.state(outOfMemory)).startsWith("failed: task: non-zero exit (137)"));
    assertThat(node.status(fails).container())
        .satisfies(container -> assertThat(container.exitCode()).isEqualTo(3))
        .satisfies(
            container -> assertThat(container.runDuration()).isBetween(Duration.ZERO, TIMEOUT));
  }

  @Test
  void engineRejectionTerminatesTaskWithSwarmMessage() {
    AssignedTask missingImage =
        Tasks.task(1, container -> container.image("127.0.0.1:1/nosuchimage:1"));
    AssignedTask missingCommand =
        task(2, "skep/pause:1", container -> container.command(List.of("/no/such/program")));
    AssignedTask relative =
        task(
            3,
            "skep/pause:1",
            container ->
                container.mounts(List.of(Mount.of(Mount.Type.BIND, "rel", "/data", false))));
    AssignedTask overlay =
        Tasks.task(
            4,
            container -> container.image(fixture.image("skep/pause:1")),
            List.of(new NetworkAttachment("backend", List.of())),
            List.of(),
            TaskSpec.Resources.none());

    node.agent.assign(fullAssignment(missingImage, missingCommand, relative, overlay));

    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(node.state(missingImage))
                .startsWith("rejected: No such image: 127.0.0.1:1/nosuchimage:1 (failed to pull ")
                .contains("connection refused"));
    assertThat(node.status(missingImage).message())
        .startsWith("failed to pull 127.0.0.1:1/nosuchimage:1: ")
        .contains("connection refused");
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(node.state(missingCommand))
                .startsWith("failed: starting container failed: ")
                .contains("/no/such/program"));
    node.awaitState(relative, "rejected: invalid bind mount source, must be an absolute path: rel");
    assertThat(node.status(relative).misconfigured()).isTrue();
    assertThat(node.status(missingCommand).misconfigured()).isTrue();
    assertThat(node.status(missingImage).misconfigured()).isFalse();
    node.awaitState(
        overlay,
        "rejected: network backend: this node can only attach tasks to the bridge, host and none"
            + " networks");
  }

  @Test
  void stopsTaskWithConfiguredSignalAndKeepsContainerUntilUnassigned() {
    AssignedTask task =
        shell(
            1,
            "trap 'exit 7' USR1; trap '' TERM; touch /traps-set; while :; do sleep 0.05; done",
            container -> container.stopSignal("SIGUSR1"),
            TaskSpec.Resources.none());
    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "running");

    // PID 1 ignores signals until it has installed a handler.
    await().atMost(TIMEOUT).until(() -> engine.exec(task, "ls", "/").contains("traps-set"));

    node.agent.assign(incrementalAssignment(2, task.withDesired(TaskState.SHUTDOWN)));
    node.awaitState(task, "shutdown");
    assertThat(engine.inspect(task, "{{.State.Status}} {{.State.ExitCode}}")).isEqualTo("exited 7");

    node.agent.assign(new Assignments(3, false, List.of(), List.of(task.id()), List.of()));
    await().atMost(TIMEOUT).until(() -> !engine.exists(task.name()));
  }

  @Test
  void killsTaskThatIgnoresStopSignalAfterGracePeriod() {
    AssignedTask task =
        shell(
            1,
            "trap '' TERM; while :; do sleep 0.05; done",
            container -> container.stopGracePeriod(Duration.ofMillis(1500)),
            TaskSpec.Resources.none());
    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "running");

    Instant begin = Instant.now();
    node.agent.assign(incrementalAssignment(2, task.withDesired(TaskState.SHUTDOWN)));
    node.awaitState(task, "shutdown");

    assertThat(Duration.between(begin, Instant.now()))
        .isGreaterThanOrEqualTo(Duration.ofMillis(1500));
    assertThat(engine.inspect(task, "{{.State.ExitCode}}")).isEqualTo("137");
  }

  @Test
  void expandsPlaceholdersOnNode() {
    AssignedTask task =
        task(
            1,
            "skep/pause:1",
            container ->
                container
                    .hostname("{{.Service.Name}}-{{.Task.Slot}}")
                    .env(List.of("WHERE={{.Node.Hostname}}", "TIER={{.Service.Labels.tier}}")));

    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "running");

    assertThat(engine.exec(task, "sh", "-c", "echo $(hostname) $WHERE $TIER"))
        .isEqualTo("web-1 " + fixture.info().getName() + " front");
  }

  @Test
  void appliesEngineOptionsToContainer() {
    AssignedTask task =
        task(
            1,
            "skep/pause:1",
            container ->
                container
                    .engine(options(false))
                    .groups(List.of("4242"))
                    .dns(
                        new ContainerSpec.Dns(
                            List.of("192.0.2.1"), List.of(), List.of("ndots:3"))));

    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "running");

    assertThat(
            engine.inspect(
                task,
                "{{with .HostConfig}}{{.IpcMode}} {{.PidMode}} {{.CgroupnsMode}} {{.CpuShares}}"
                    + " {{.CpusetCpus}} {{.OomScoreAdj}} {{.ShmSize}}"
                    + " {{index .SecurityOpt 0}} {{.DeviceCgroupRules}}"
                    + " {{range .Devices}}{{.PathOnHost}} {{.PathInContainer}}{{end}}{{end}}"
                    + " {{.Config.Domainname}}"))
        .isEqualTo(
            "host host host 512 0 100 33554432 no-new-privileges:true [c 1:3 mr]"
                + " /dev/null /dev/nothing example.test");
    assertThat(engine.exec(task, "id", "-G")).contains("4242");
    assertThat(engine.exec(task, "cat", "/etc/resolv.conf")).contains("ndots:3");
    assertThat(engine.exec(task, "sh", "-c", "test -c /dev/nothing && echo there"))
        .isEqualTo("there");
  }

  /**
   * Creates the container without starting it, because some test machines cannot run privileged
   * containers.
   */
  @Test
  void createsPrivilegedContainerWhenRequested() {
    AssignedTask task =
        task(1, "skep/pause:1", container -> container.engine(options(true)))
            .withDesired(TaskState.READY);

    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "ready");

    assertThat(engine.inspect(task, "{{.HostConfig.Privileged}}")).isEqualTo("true");
  }

  private static EngineOptions options(boolean privileged) {
    return new EngineOptions(
        privileged,
        List.of(new EngineOptions.Device("/dev/null", "/dev/nothing", "rw")),
        List.of(),
        List.of("c 1:3 mr"),
        List.of("no-new-privileges:true"),
        Map.of(),
        Map.of(),
        new EngineOptions.Namespaces("host", "host", "", "", "host", ""),
        new EngineOptions.Tuning(512, 0, 0, 0, 0, "0", 0, null, false, 100, 0),
        32 << 20,
        "",
        "example.test",
        PullPolicy.ALWAYS);
  }

  @Test
  void doesNotPullImageWhenPullPolicyIsNever() {
    AssignedTask task =
        task(
            1,
            "skep/pause:1",
            container -> container.image("127.0.0.1:1/absent:1").engine(pull(PullPolicy.NEVER)));

    node.agent.assign(fullAssignment(task));

    node.awaitState(task, "rejected: No such image: 127.0.0.1:1/absent:1");
    assertThat(node.status(task).message()).doesNotContain("failed to pull");
  }

  private static EngineOptions pull(PullPolicy pull) {
    EngineOptions none = EngineOptions.none();
    return new EngineOptions(
        false,
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        Map.of(),
        Map.of(),
        none.namespaces(),
        none.tuning(),
        0,
        "",
        "",
        pull);
  }

  @Test
  void appliesMountsWithTheirOptions() throws IOException {
    Path data = Files.createDirectory(directory.resolve("data"));
    Files.writeString(data.resolve("file"), "bound");
    List<Mount> mounts =
        List.of(
            Mount.of(Mount.Type.BIND, data.toString(), "/data", true),
            Mount.of(Mount.Type.VOLUME, fixture.uniqueName("vol-{{.Task.Slot}}"), "/vol", false)
                .withNoCopy(true)
                .withVolumeLabels(Map.of("made-by", "test"))
                .withVolumeDriver("local")
                .withVolumeOptions(Map.of("type", "tmpfs", "device", "tmpfs", "o", "size=1m")),
            Mount.of(Mount.Type.TMPFS, "", "/scratch", false)
                .withTmpfsSizeBytes(2 << 20)
                .withTmpfsMode(0700),
            Mount.of(Mount.Type.TMPFS, "", "/programs", false)
                .withTmpfsSizeBytes(1 << 20)
                .withTmpfsMode(0750)
                .withTmpfsOptions(List.of("exec", "uid=7")));
    AssignedTask task = task(1, "skep/pause:1", container -> container.mounts(mounts));

    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "running");

    assertThat(engine.exec(task, "cat", "/data/file")).isEqualTo("bound");
    assertThat(engine.exec(task, "sh", "-c", "stat -c %a /scratch; mount | grep -E 'vol|scratch'"))
        .startsWith("700\n")
        .contains("size=1024k", "size=2048k");
    assertThat(
            engine
                .docker(
                    "volume",
                    "inspect",
                    "-f",
                    "{{.Driver}} {{.Labels}}",
                    fixture.uniqueName("vol-1"))
                .text())
        .isEqualTo("local map[made-by:test]");
    assertThat(engine.exec(task, "sh", "-c", "stat -c '%a %u' /programs; mount | grep programs"))
        .startsWith("750 7\n")
        .contains("size=1024k")
        .doesNotContain("noexec");

    AssignedTask larger =
        task(
            2,
            "skep/pause:1",
            container ->
                container.mounts(
                    List.of(
                        Mount.of(Mount.Type.VOLUME, fixture.uniqueName("vol-1"), "/vol", false)
                            .withVolumeOptions(
                                Map.of("type", "tmpfs", "device", "tmpfs", "o", "size=2m")))));
    node.agent.assign(fullAssignment(task, larger));
    node.awaitState(
        larger,
        "rejected: volume "
            + fixture.uniqueName("vol-1")
            + " already exists on "
            + fixture.info().getName()
            + " with different options: to keep its data, restore the options or declare it as"
            + " external; for a new volume, use a different name (mismatched: o)");
    assertThat(node.status(larger).misconfigured()).isTrue();
  }

  @Test
  void rejectsTaskWhoseImageVolumeHidesPartOfItsNamedVolume() {
    String image = fixture.uniqueName("declares");
    String source = fixture.uniqueName("declaring");
    engine.docker("create", "--name", source, fixture.image("skep/pause:1")).orThrow();
    engine.docker("commit", "--change", "VOLUME /srv/db/data", source, image).orThrow();
    engine.docker("rm", source).orThrow();
    Mount parent = Mount.of(Mount.Type.VOLUME, fixture.uniqueName("db"), "/srv/db", false);
    AssignedTask hides =
        Tasks.task(1, container -> Tasks.withFixedImage(container, image).mounts(List.of(parent)));
    AssignedTask fixed =
        Tasks.task(
            2,
            container ->
                Tasks.withFixedImage(container, image)
                    .mounts(List.of(parent.withTarget("/srv/db/data"))));

    node.agent.assign(fullAssignment(hides, fixed));

    node.awaitState(fixed, "running");
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(node.state(hides))
                .startsWith("rejected: the image declares VOLUME /srv/db/data"));
    assertThat(node.status(hides).misconfigured()).isTrue();
    assertThat(engine.exists(hides.name())).isFalse();
  }

  @Test
  void anonymousVolumeOfEarlierContainerBecomesSlotVolumeAfterItsExit() throws Exception {
    Mount anonymous = Mount.of(Mount.Type.VOLUME, "", "/data", false);
    AssignedTask earlier = task(1, "skep/pause:1", it -> it.mounts(List.of(anonymous)));
    node.agent.assign(fullAssignment(earlier));
    node.awaitState(earlier, "running");
    assertThat(engine.inspect(earlier, "{{range .Mounts}}{{.Name}}{{end}}"))
        .matches("[0-9a-f]{64}");
    engine.exec(earlier, "sh", "-c", "echo row >/data/f; chown 70:71 /data; chmod 710 /data");
    AssignedTask task = earlier.withSlotStorage(new AssignedTask.SlotStorage(List.of(), Map.of()));
    String volume = SlotMounts.of(task, List.of()).getFirst().source();
    String[] read = {
      "run",
      "--rm",
      "--network=none",
      "--mount=type=volume,dst=/data,src=" + volume,
      fixture.image("skep/pause:1"),
      "sh",
      "-c",
      "cat /data/f; stat -c '%u:%g %a' /data"
    };

    node.agent.assign(fullAssignment(task.withDesired(TaskState.SHUTDOWN)));
    node.awaitState(task, "shutdown");
    assertThat(engine.docker(read).orThrow().text()).isEqualTo("row\n70:71 710");

    assertThat(engine.exists(task.name())).isTrue();
    node.runtime.keepAnonymousVolumes(task);
    assertThat(engine.docker(read).orThrow().text()).as("repeated").isEqualTo("row\n70:71 710");
    engine.docker("volume", "rm", volume).orThrow();
  }

  @Test
  void mountsVolumeSubpathUnlessEngineIsTooOld() {
    Mount whole = Mount.of(Mount.Type.VOLUME, fixture.uniqueName("parts"), "/all", false);
    AssignedTask fills = task(1, "skep/pause:1", container -> container.mounts(List.of(whole)));
    node.agent.assign(fullAssignment(fills));
    node.awaitState(fills, "running");
    engine.exec(fills, "sh", "-c", "mkdir /all/a && echo part > /all/a/file");
    Mount part = whole.withTarget("/part").withSubpath("a");
    AssignedTask reads = task(2, "skep/pause:1", container -> container.mounts(List.of(part)));

    node.agent.assign(fullAssignment(fills, reads));

    String version = node.agent.describe().engineVersion();
    if (Integer.parseInt(version.substring(0, version.indexOf('.'))) < 26) {
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(node.state(reads))
                  .contains("Docker Engine 26 or later for volume.subpath"));
    } else {
      node.awaitState(reads, "running");
      assertThat(engine.exec(reads, "cat", "/part/file")).isEqualTo("part");
    }
  }

  @Test
  void appliesLimitsAndSettingsToContainer() {
    TaskSpec.Resources resources =
        new TaskSpec.Resources(
            new TaskSpec.Amount(500_000_000L, 64 << 20, 50, Map.of()),
            new TaskSpec.Amount(0, 0, 0, Map.of("gpu", 2L)));
    AssignedTask task =
        Tasks.task(
            1,
            container ->
                container
                    .image(fixture.image("skep/pause:1"))
                    .user("1000:1000")
                    .groups(List.of("2000"))
                    .workingDir("/tmp")
                    .init(true)
                    .tty(true)
                    .openStdin(true)
                    .capabilitiesAdd(List.of("CAP_NET_ADMIN"))
                    .capabilitiesDrop(List.of("ALL"))
                    .sysctls(Map.of("net.ipv4.ip_unprivileged_port_start", "80"))
                    .ulimits(List.of(new ContainerSpec.Ulimit("nofile", 1000, 2000)))
                    .extraHosts(List.of("10.1.2.3 db db.local"))
                    .dns(
                        new ContainerSpec.Dns(
                            List.of("10.9.9.9"), List.of("example.org"), List.of("ndots:2")))
                    .log(new ContainerSpec.LogDriver("json-file", Map.of("max-size", "1m"))),
            List.of(new NetworkAttachment("bridge", List.of("web"))),
            List.of(),
            resources);

    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "running");

    assertThat(
            engine.inspect(
                task,
                """
                {{with .HostConfig}}{{.NanoCpus}} {{.Memory}} {{.PidsLimit}} {{.CapAdd}} {{.CapDrop}}
                {{.Sysctls}} {{json .Ulimits}} {{.ExtraHosts}} {{.Dns}} {{.DnsSearch}} {{.DnsOptions}}
                {{json .LogConfig}} {{.Init}} {{.GroupAdd}} {{.NetworkMode}}{{end}}
                {{with .Config}}{{.User}} {{.WorkingDir}} {{.Tty}} {{.OpenStdin}} {{.Env}}{{end}}\
                """))
        .isEqualTo(
            """
            500000000 67108864 50 [NET_ADMIN] [ALL]
            map[net.ipv4.ip_unprivileged_port_start:80] [{"Hard":2000,"Name":"nofile","Soft":1000}]\
             [db:10.1.2.3 db.local:10.1.2.3] [10.9.9.9] [example.org] [ndots:2]
            {"Config":{"max-size":"1m"},"Type":"json-file"} true [2000] bridge
            1000:1000 /tmp true true [DOCKER_RESOURCE_GPU=2 PATH=/bin:/usr/bin:/usr/sbin]\
            """);
  }

  @Test
  void taskIsReachableOnFixedAndDynamicHostPorts() throws IOException {
    int fixedPort = ReservedPorts.reserve();
    AssignedTask task =
        Tasks.task(
            1,
            container -> container.image(fixture.image("skep/web:1")),
            List.of(),
            List.of(
                new PublishedPort(Protocol.TCP, 80, fixedPort, PublishMode.HOST),
                new PublishedPort(Protocol.TCP, 80, 0, PublishMode.HOST)),
            TaskSpec.Resources.none());

    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "running");

    List<HostPort> ports = node.status(task).ports();
    assertThat(ports).hasSize(2).extracting(HostPort::target).containsOnly(80);
    assertThat(ports).extracting(HostPort::published).contains(fixedPort);
    for (HostPort port : ports) {
      await().atMost(TIMEOUT).until(() -> httpGet(port.published()).contains("web:1"));
    }
  }

  @Test
  void taskStateFollowsHealthCheckResult() {
    HealthCheck check =
        new HealthCheck(
            List.of("CMD-SHELL", "test -e /tmp/well"),
            Duration.ofMillis(100),
            Duration.ofSeconds(5),
            Duration.ofMinutes(1),
            null,
            3);
    AssignedTask task =
        shell(
            1,
            "mkdir -p /tmp; trap 'exit 0' TERM; while :; do sleep 0.05; done",
            container -> container.healthCheck(check),
            TaskSpec.Resources.none());

    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "starting");
    await().atMost(TIMEOUT).until(() -> engine.inspect(task, "{{.State.Running}}").equals("true"));
    assertThat(node.state(task)).isEqualTo("starting");
    engine.exec(task, "touch", "/tmp/well");
    node.awaitState(task, "running");

    engine.exec(task, "rm", "/tmp/well");
    node.awaitState(task, "failed: task: unhealthy container");
  }

  @Test
  void taskRunsAsSoonAsHealthCheckOfImagePasses() throws IOException {
    String image = fixture.uniqueName("checked");
    String source = fixture.uniqueName("source");
    // The engine's first check would run after an hour. The agent's first probe fails.
    engine.docker("create", "--name", source, fixture.image("skep/pause:1")).orThrow();
    engine
        .docker(
            "commit",
            "--change",
            "HEALTHCHECK --interval=1h --retries=1 CMD test -e probed || { touch probed; exit 1; };"
                + " test \"$(id -u) $PWD $GREETING\" = '1000 /dev/shm hello'",
            source,
            image)
        .orThrow();
    engine.docker("rm", source).orThrow();
    UnaryOperator<ContainerSpecBuilder> settings =
        container ->
            Tasks.withFixedImage(container, image)
                .user("1000")
                .workingDir("/dev/shm")
                .env(List.of("GREETING=hello"));
    AssignedTask inherits = Tasks.task(1, settings);
    AssignedTask disabled =
        Tasks.task(
            2,
            container ->
                settings
                    .apply(container)
                    .healthCheck(new HealthCheck(List.of("NONE"), null, null, null, null, 0)));

    node.agent.assign(fullAssignment(inherits, disabled));
    node.awaitState(inherits, "running");
    node.awaitState(disabled, "running");

    assertThat(engine.inspect(inherits, "{{.State.Health.Status}}")).isEqualTo("starting");
    assertThat(engine.exec(inherits, "ls")).isEqualTo("probed");
    assertThat(engine.exec(disabled, "ls")).isEmpty();
  }

  @Test
  void containerThatIsRemovedJustBeforeItsStartIsCreatedAgain() throws IOException {
    AssignedTask task = task(1, "skep/pause:1", container -> container);
    AtomicBoolean removed = new AtomicBoolean();
    node.close();
    try (RecordingEngineProxy proxy = engine.startRecordingProxy();
        EngineUnderTest.RunningAgent proxied = engine.start(proxy)) {
      proxy.beforeEachCall(call -> {
        if (call.endsWith("/start") && !removed.getAndSet(true)) {
          engine.docker("rm", task.name()).orThrow();
        }
      });

      proxied.agent.assign(fullAssignment(task));

      proxied.awaitState(task, "running");
      assertThat(removed).isTrue();
    } finally {
      node = engine.start();
    }
  }

  @Test
  void missingHealthCheckProgramIsReportedWhileTaskStarts() {
    HealthCheck check =
        new HealthCheck(
            List.of("CMD", "no-such-program"), null, null, Duration.ofHours(1), null, 0);
    AssignedTask task = task(1, "skep/pause:1", container -> container.healthCheck(check));

    node.agent.assign(fullAssignment(task));
    node.awaitState(task, "starting");

    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> assertThat(node.status(task).message()).contains("its command was not found"));
  }

  @Test
  void startIntervalAppliesOnEveryEngineVersion() {
    Duration hour = Duration.ofHours(1);
    HealthCheck check =
        new HealthCheck(List.of("CMD", "true"), hour, null, hour, Duration.ofMillis(100), 0);
    AssignedTask task = task(1, "skep/pause:1", container -> container.healthCheck(check));

    node.agent.assign(fullAssignment(task));

    node.awaitState(task, "running");
  }

  @Test
  void crashOfContainerWithHealthCheckReportsExitCode() {
    HealthCheck check = new HealthCheck(List.of("CMD", "true"), null, null, null, null, 0);
    AssignedTask task = task(1, "skep/fail:1", container -> container.healthCheck(check));

    node.agent.assign(fullAssignment(task));

    await().atMost(TIMEOUT).until(() -> node.state(task).startsWith("failed"));
    assertThat(node.state(task)).isEqualTo("failed: task: non-zero exit (3)");
  }

  @Test
  void earlySuccessEndsStartPeriod() {
    // Only the first check passes. The engine would ignore the later failures for an hour.
    HealthCheck check =
        new HealthCheck(
            List.of("CMD", "mkdir", "/dev/shm/once"),
            Duration.ofMillis(1500),
            null,
            Duration.ofHours(1),
            null,
            1);
    AssignedTask task = task(1, "skep/pause:1", container -> container.healthCheck(check));

    node.agent.assign(fullAssignment(task));

    node.awaitState(task, "failed: task: unhealthy container");
  }

  @Test
  void restartedAgentAdoptsRunningContainersWithoutRestartingThem() throws IOException {
    AssignedTask runs = pause(1);
    AssignedTask ends = pause(2);
    node.agent.assign(fullAssignment(runs, ends));
    node.awaitState(runs, "running");
    node.awaitState(ends, "running");
    String before = engine.inspect(runs, "{{.Id}} {{.State.StartedAt}} {{.State.Pid}}");

    node.close();
    engine.docker("kill", "--signal", "KILL", ends.name()).orThrow();
    node = engine.start();
    node.agent.assign(fullAssignment(runs, ends));

    node.awaitState(runs, "running");
    node.awaitState(ends, "failed: task: non-zero exit (137)");
    assertThat(engine.inspect(runs, "{{.Id}} {{.State.StartedAt}} {{.State.Pid}}"))
        .isEqualTo(before);
  }

  @Test
  void removesOrphanedTaskContainersAndKeepsOtherContainers() throws IOException {
    AssignedTask stale = pause(1);
    AssignedTask desired = pause(2);
    node.agent.assign(fullAssignment(stale));
    node.awaitState(stale, "running");
    node.close();
    String derived = fixture.uniqueName("derived");
    // An image committed from a task's container inherits the container's labels.
    engine.docker("commit", stale.name(), derived).orThrow();
    engine.docker("run", "-d", "--name", derived, derived).orThrow();
    try (GenericContainer<?> foreign = fixture.container("skep/pause:1")) {
      foreign.start();

      node = engine.start();
      node.agent.assign(fullAssignment(desired));
      node.awaitState(desired, "running");
      await().atMost(TIMEOUT).until(() -> node.agent.isIdle() || !engine.exists(stale.name()));

      assertThat(fixture.containers())
          .containsExactlyInAnyOrder(
              desired.name(), derived, foreign.getContainerName().substring(1));
      assertThat(foreign.isRunning()).isTrue();
    }
    engine.docker("rm", "-f", derived).orThrow();
    engine.docker("rmi", derived).orThrow();
  }

  @Test
  void detectsExternallyRemovedOrKilledContainer() {
    AssignedTask removed = pause(1);
    AssignedTask killed = pause(2);
    node.agent.assign(fullAssignment(removed, killed));
    node.awaitState(removed, "running");
    node.awaitState(killed, "running");

    engine.docker("kill", killed.name()).orThrow();
    node.awaitState(killed, "failed: task: non-zero exit (137)");
    engine.docker("rm", "-f", removed.name()).orThrow();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(node.state(removed)).startsWith("failed: task: "));
  }

  @Test
  void startsTaskWithFourEngineCallsPlusTwoForAVolume() throws IOException {
    AssignedTask first = pause(1);
    AssignedTask plain = pause(2);
    Mount volume =
        Mount.of(Mount.Type.VOLUME, fixture.uniqueName("counted"), "/data", false)
            .withVolumeLabels(Map.of("com.docker.stack.namespace", "counted"));
    AssignedTask withVolume =
        task(3, "skep/pause:1", container -> container.mounts(List.of(volume)));
    node.close();
    try (RecordingEngineProxy calls = engine.startRecordingProxy()) {
      node = engine.start(calls);
      node.agent.assign(fullAssignment(first));
      node.awaitState(first, "running");
      calls.drainCalls();

      node.agent.assign(incrementalAssignment(2, plain));
      node.awaitState(plain, "running");
      assertThat(calls.drainCalls())
          .containsExactly(
              "GET /images/" + plain.spec().container().image() + "/json",
              "POST /containers/create?name=" + plain.name(),
              "POST /containers/" + plain.name() + "/start",
              "GET /containers/" + plain.name() + "/json");

      node.agent.assign(incrementalAssignment(3, withVolume));
      node.awaitState(withVolume, "running");
      // Two more calls inspect the volume, and look for other writers.
      assertThat(calls.drainCalls())
          .hasSize(6)
          .contains("GET /volumes/" + fixture.uniqueName("counted"));
      node.agent.assign(fullAssignment());
      await().atMost(TIMEOUT).until(node.agent::isIdle);
      node.close();
    }
    node = engine.start();
  }

  private static AssignedTask pause(int number) {
    return task(number, "skep/pause:1", container -> container);
  }

  private static AssignedTask task(
      int number, String image, UnaryOperator<ContainerSpecBuilder> settings) {
    return Tasks.task(
        number, container -> settings.apply(Tasks.withFixedImage(container, fixture.image(image))));
  }

  private static AssignedTask shell(
      int number,
      String script,
      UnaryOperator<ContainerSpecBuilder> settings,
      TaskSpec.Resources resources) {
    return Tasks.task(
        number,
        container ->
            settings.apply(
                container
                    .image(fixture.image("skep/pause:1"))
                    .command(List.of("sh", "-c"))
                    .args(List.of(script))),
        List.of(),
        List.of(),
        resources);
  }

  private static TaskSpec.Resources memory(long bytes) {
    return new TaskSpec.Resources(
        new TaskSpec.Amount(0, bytes, 0, Map.of()), TaskSpec.Amount.zero());
  }

  private static String httpGet(int port) {
    try (InputStream body =
        URI.create("http://" + fixture.address() + ":" + port).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return e.toString();
    }
  }
}
