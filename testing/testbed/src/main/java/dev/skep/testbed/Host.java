package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.DetachedProcess;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessIdentity;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A simulated machine in a test bed.
 *
 * <p>Each host has its own hostname, network (eth0 with {@link #address()}), processes, /run and
 * /etc. Changes to /etc are lost on reboot. If the test bed has engines, the host also runs a
 * Docker Engine on the default socket. The rest of the file system is shared with this machine. The
 * host's /run is exposed as {@link #runDirectory()}, so its sockets are reachable from outside
 * regardless of network faults.
 *
 * <p>Methods may be called from any thread, but only one thread at a time may inject faults into a
 * given host.
 */
public final class Host {
  /** A script that replaces the directory $1 with a copy of $0. */
  private static final String REPLACE = "rm -rf \"$1\" && cp -a \"$0\" \"$1\"";

  private final TestBed bed;
  private final String name;
  private final String address;
  private final HostDirectory files;
  private final Consumer<Host> service;
  private volatile Map<String, String> commonEnvironment = Map.of();
  private volatile String engineSettings = "";

  /**
   * Creates a simulated host. The service callback is invoked on every boot and must block until
   * the service is ready.
   */
  Host(TestBed bed, String name, String address, HostDirectory files, Consumer<Host> service) {
    this.bed = bed;
    this.name = name;
    this.address = address;
    this.files = files;
    this.service = service;
  }

  /** Returns the hostname, such as "node-1", which other hosts can resolve. */
  public String name() {
    return name;
  }

  /**
   * Returns the IPv4 address, such as "10.87.0.1", which is reachable from the other hosts and from
   * this machine.
   */
  public String address() {
    return address;
  }

  /**
   * Returns the host's data directory, which survives reboots. The path is the same inside and
   * outside the host.
   */
  public Path directory() {
    return files.path();
  }

  /**
   * Returns the path of the host's /run directory as seen from outside the test bed. The directory
   * is cleared on every boot.
   */
  public Path runDirectory() {
    return files.run();
  }

  /**
   * Returns the path of the host's Docker socket as seen from outside the test bed. Inside the
   * host, it is /run/docker.sock.
   */
  public Path dockerSocket() {
    return runDirectory().resolve("docker.sock");
  }

  /** Returns the default directory for process logs. */
  public Path logs() {
    return files.path().resolve("log");
  }

  /**
   * Returns a directory on a dedicated disk of the configured size. It survives reboots and is
   * visible only inside the host.
   */
  public Path disk() {
    if (bed.spec().diskMebibytes() == 0 && !Files.exists(files.diskImage())) {
      throw new TestBedException(
          "the hosts of this test bed have no disks; call disks(MEBIBYTES) on the builder");
    }
    return files.disk();
  }

  /**
   * Gives the host a {@linkplain #disk() disk} with a real file system, whose unflushed data {@link
   * #losePower} discards.
   */
  public void formatDisk(Disks.Format format, int mebibytes) {
    Prerequisites.ensureForDisks();
    format.createImage(files.diskImage(), (long) mebibytes << 20);
    exec("mount", "-o", "loop", files.diskImage().toString(), disk().toString()).orThrow();
  }

  /** Returns whether the host has been booted and has not been killed since. */
  public boolean isUp() {
    return files.init().isPresent();
  }

  /**
   * Starts a process on the host. It runs until it exits, is killed, or the host or test bed goes
   * down.
   *
   * @throws TestBedException if the host is down or already runs a process with the same name
   */
  public HostProcess start(ProcessSpec spec) {
    process(spec.name())
        .filter(HostProcess::isAlive)
        .ifPresent(running -> {
          throw new TestBedException(
              "%s is already running %s; stop it first".formatted(name, running));
        });
    Path record = files.recordFile(spec.name());
    Path log = logs().resolve(spec.log()).toAbsolutePath();
    TestBedDirectory.deleteTree(HostProcess.exitFile(record));
    List<String> command = new ArrayList<>();
    // Join the cgroup first, because a JVM sizes its thread pools from the limit when it starts.
    ControlGroups.limitedMembers(controlGroup())
        .ifPresent(members ->
            command.addAll(
                List.of("sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", members.toString())));
    command.addAll(commandPrefix());
    command.addAll(
        List.of(
            "sh",
            bed.script("process.sh"),
            files.outerProc().toString(),
            HostProcess.exitFile(record).toString()));
    command.addAll(spec.command());
    Map<String, String> environment = new HashMap<>(commonEnvironment);
    environment.putAll(spec.environment());
    DetachedProcess launch =
        DetachedProcess.start(command, environment, DetachedProcess.Input.NONE, log);
    return HostProcess.register(spec.name(), log, record, launch);
  }

  /** Sets variables for all processes that {@link #start} starts later, including the engine. */
  public void setEnvironment(Map<String, String> variables) {
    commonEnvironment = Map.copyOf(variables);
  }

  /** Returns the most recently started process with the given name, even if it has exited. */
  public Optional<HostProcess> process(String processName) {
    return HostProcess.load(processName, files.recordFile(processName));
  }

  /**
   * Returns all processes that were started on this host, including exited ones, sorted by name.
   */
  public List<HostProcess> processes() {
    return files.processes();
  }

  /** Runs a command on the host and waits up to one minute for it to exit. */
  public ExecResult exec(String... command) {
    return exec(List.of(command), Command.DEFAULT_TIMEOUT);
  }

  /** Runs a command on the host and waits for it to exit. */
  public ExecResult exec(List<String> command, Duration timeout) {
    ExecResult result = Command.of(commandPrefix(), command.toArray(String[]::new)).run(timeout);
    return new ExecResult(command, result.exitCode(), result.stdout(), result.stderr());
  }

  /** Runs the Docker CLI on this machine against the host's engine. */
  public ExecResult docker(String... arguments) {
    return docker(dockerSocket(), arguments);
  }

  /** Runs the Docker CLI against the Docker-compatible API on one of this host's sockets. */
  public ExecResult docker(Path socket, String... arguments) {
    Map<String, String> environment = new HashMap<>(dockerCliEnvironment());
    // Isolate the CLI from the calling user's Docker configuration.
    environment.put("DOCKER_CONFIG", files.path().resolve("docker-cli").toString());
    return Command.of(List.of("docker", "--host", "unix://" + socket), arguments)
        .withEnvironment(environment)
        .run();
  }

  /**
   * Returns the environment variables that this machine's Docker CLI needs for the host's sockets.
   * A CLI before version 25 must be made to send an API version that Engine 29 accepts.
   */
  public Map<String, String> dockerCliEnvironment() {
    return imitatesEngine29() && InstalledCli.IS_TOO_OLD_FOR_ENGINE_29
        ? Map.of("DOCKER_API_VERSION", Engine.ENGINE_29_MIN_API)
        : Map.of();
  }

  /** Queries the Docker CLI on first use. */
  private static final class InstalledCli {
    static final boolean IS_TOO_OLD_FOR_ENGINE_29 =
        Command.of("docker", "--version").run().text().matches("Docker version (1\\d|2[0-4])\\..*");
  }

  boolean imitatesEngine29() {
    return bed.spec().engines().imitates29(bed.hosts().indexOf(this) + 1);
  }

  /**
   * Disconnects the host from the network. The host and its containers keep running, and Unix
   * sockets still work.
   */
  public void cutLink() {
    bed.bridge().setLink(name, false);
  }

  public void healLink() {
    bed.bridge().setLink(name, true);
  }

  /** Returns whether the host is connected to the network. */
  public boolean isLinked() {
    return bed.bridge().isUp(name);
  }

  /** Returns whether the host is up, and one of its interfaces has an IP address. */
  public boolean hasAddress(String ip) {
    return files
        .init()
        .map(init -> Command.of(init.nsenterPrefix("net"), "ip", "address", "show", "to", ip).run())
        .filter(result -> !result.stdout().isBlank())
        .isPresent();
  }

  /** Kills the engine with SIGKILL. Its containers keep running. */
  public void killEngine() {
    new Engine(this).kill();
  }

  /** Stops the engine gracefully. Its containers stop too, unless live restore is enabled. */
  public void stopEngine() {
    new Engine(this).stop();
  }

  /** Stops the engine gracefully if it is running, starts it again and waits until it responds. */
  public void restartEngine() {
    Engine engine = new Engine(this);
    engine.stop();
    engine.start(bed);
  }

  /**
   * Restarts the engine with additional settings, which replace those of an earlier call.
   *
   * @param settings members of daemon.json, each followed by a comma
   */
  public void configureEngine(String settings) {
    engineSettings = settings;
    restartEngine();
  }

  String engineSettings() {
    return engineSettings;
  }

  /** Makes the engine read its configuration again, as {@code systemctl reload} does. */
  public void reloadEngine() {
    new Engine(this).process().orElseThrow().reload();
  }

  /** Returns whether the engine responds to a ping. */
  public boolean isEngineUp() {
    return Engine.isResponding(dockerSocket());
  }

  /**
   * Simulates a power failure. The network is disconnected first, so that peers receive no final
   * packets, and then all processes and containers are killed.
   */
  public void killHard() {
    Optional<ProcessIdentity> init = files.init();
    if (init.isEmpty()) {
      return;
    }
    bed.bridge().unplug(name);
    kill(init.get());
  }

  /**
   * Simulates a power failure like {@link #killHard}, and also discards the unflushed data of a
   * {@linkplain #formatDisk formatted disk}, as {@link Disks} does.
   */
  public void losePower() {
    bed.bridge().unplug(name);
    exec("xfs_io", "-x", "-c", "shutdown", disk().toString()).orThrow();
    kill(files.init().orElseThrow());
    // Until then, a boot would attach to the file system that has been shut down.
    Command users = Command.of("losetup", "--associated", files.diskImage().toString());
    if (!Wait.until(Command.DEFAULT_TIMEOUT, () -> users.run().orThrow().text().isEmpty())) {
      throw new TestBedException("the disk of %s is still mounted".formatted(name));
    }
  }

  private void kill(ProcessIdentity init) {
    init.signal("KILL");
    ControlGroups.thaw(controlGroup());
    files.awaitExit();
    ControlGroups.remove(controlGroup());
  }

  /**
   * Returns whether a container's cgroup is being frozen or is frozen, which the engine knows only
   * if it has paused the container itself.
   *
   * @param container the full ID of a container
   */
  public boolean isFrozen(String container) {
    String group = controlGroup() + "/" + container;
    // A capture freezes the processes in a child cgroup.
    return ControlGroups.isFrozen(group) || ControlGroups.isFrozen(group + "/skep-pause");
  }

  /**
   * Boots the host as if after a power failure. It keeps its disks, has an empty /run and is
   * connected to the network. Its engine or registry is started, and the engine restarts containers
   * according to their restart policies. Other processes must be started again by the caller. This
   * method returns once the engine responds.
   *
   * @throws TestBedException if the host is already running
   */
  public void boot() {
    if (isUp()) {
      throw new TestBedException(name + " is already running; kill it before booting it");
    }
    files.prepareBoot();
    List<String> command = bed.bridge().init().nsenterPrefix("mount", "pid");
    command.addAll(List.of("unshare", "--mount", "--uts", "--net", "--pid", "--fork", "--", "sh"));
    command.addAll(List.of(bed.script("host.sh"), files.path().toString(), name, bed.hostsFile()));
    DetachedProcess launch =
        DetachedProcess.start(
            command, Map.of(), DetachedProcess.Input.NONE, logs().resolve("host.log"));
    TestBedDirectory.write(files.launcher(), launch.launcher().toString());
    TestBedDirectory.write(files.process(), launch.process().toString());
    bed.bridge().plug(name, launch.process(), address, bed.addresses().gateway());
    service.accept(this);
  }

  /**
   * Limits the total CPU time of the host's processes and containers until the host is killed.
   * Commands that a test runs with {@link #exec} or {@link #docker} are not limited.
   *
   * @param cores the limit, as a number of cores
   */
  public void limitCpu(double cores) {
    try {
      moveProcessesTo(ControlGroups.limitCpu(controlGroup(), cores));
    } catch (IOException e) {
      throw new TestBedException("cannot limit the CPU time of " + name + ": " + e, e);
    }
  }

  /**
   * Limits the total memory of the host's running processes, their children, and its containers,
   * until the host is killed. At the limit, the kernel kills one of them, as on a real host.
   *
   * @param headroomMebibytes the amount by which the current usage may grow
   */
  public void limitMemory(int headroomMebibytes) {
    try {
      moveProcessesTo(ControlGroups.limitMemory(controlGroup(), (long) headroomMebibytes << 20));
    } catch (IOException e) {
      throw new TestBedException("cannot limit the memory of " + name + ": " + e, e);
    }
  }

  /** Undoes {@link #limitMemory}. */
  public void removeMemoryLimit() {
    try {
      ControlGroups.removeMemoryLimit(controlGroup());
    } catch (IOException e) {
      throw new TestBedException("cannot remove the memory limit of " + name + ": " + e, e);
    }
  }

  private void moveProcessesTo(Path members) throws IOException {
    for (ProcessHandle process : runningProcesses()) {
      try {
        Files.writeString(members, Long.toString(process.pid()));
      } catch (IOException e) {
        if (process.isAlive()) {
          throw e;
        }
      }
    }
  }

  private String controlGroup() {
    return bed.controlGroup() + "/" + name;
  }

  /** Returns all processes of the host, except those in containers. */
  public List<ProcessHandle> runningProcesses() {
    Optional<Path> namespace = files.init().flatMap(init -> pidNamespace(init.pid()));
    return ProcessHandle.allProcesses()
        .filter(process -> namespace.isPresent() && pidNamespace(process.pid()).equals(namespace))
        .toList();
  }

  /** Returns the processes of a program, such as "keepalived", except those in containers. */
  public List<ProcessHandle> runningProcesses(String program) {
    return runningProcesses().stream()
        .filter(process -> process.info().command().orElse("").endsWith("/" + program))
        .toList();
  }

  /** Sends a signal, such as "STOP", to all processes of a program. There may be none. */
  public void signal(String program, String signal) {
    String[] ids =
        runningProcesses(program).stream()
            .map(it -> Long.toString(it.pid()))
            .toArray(String[]::new);
    // A process can exit at any time, so the command may fail.
    Command.of(List.of("kill", "-s", signal), ids).run();
  }

  private static Optional<Path> pidNamespace(long pid) {
    try {
      return Optional.of(Files.readSymbolicLink(Path.of("/proc/" + pid + "/ns/pid")));
    } catch (IOException e) {
      return Optional.empty(); // The process has exited.
    }
  }

  /** Restarts the engine with an empty data directory on the {@linkplain #disk() disk}. */
  public void moveEngineToDisk() {
    String data = disk().resolve("docker").toString();
    String link = directory().resolve("docker").toString();
    stopEngine();
    exec("sh", "-c", "mkdir \"$0\" && rm -rf \"$1\" && ln -s \"$0\" \"$1\"", data, link).orThrow();
    restartEngine();
  }

  /** Returns the directory that has the engine's volumes, as seen inside the host. */
  public Path volumes() {
    return directory().resolve("docker/volumes");
  }

  /**
   * Saves a volume's directory, including the files next to its data, for {@link #rewindVolume}.
   */
  public void saveVolume(String volume) {
    String[] copy = {"sh", "-c", REPLACE, volumes().resolve(volume).toString(), savedCopy(volume)};
    // The copy fails if a file is deleted meanwhile.
    if (!Wait.until(Command.DEFAULT_TIMEOUT, () -> exec(copy).succeeded())) {
      exec(copy).orThrow();
    }
  }

  /**
   * Replaces a volume's directory with its {@linkplain #saveVolume saved copy}, as the restore of a
   * disk image does. The host must be down, and must not have a {@linkplain #formatDisk formatted
   * disk}.
   */
  public void rewindVolume(String volume) {
    List<String> prefix = bed.bridge().init().nsenterPrefix("mount");
    Command.of(prefix, "sh", "-c", REPLACE, savedCopy(volume), volumes().resolve(volume).toString())
        .run()
        .orThrow();
  }

  private String savedCopy(String volume) {
    return directory().resolve("saved-" + volume).toString();
  }

  /** Fills the {@linkplain #disk() disk} completely. */
  public void fillDisk() {
    fillDisk(0);
    // This command is expected to fail with "no space left on device".
    exec("sh", "-c", "cat /dev/zero >>" + fillerFile());
  }

  /** Fills the {@linkplain #disk() disk} until at most the given amount is free. */
  public void fillDisk(int freeMebibytes) {
    // Another process can use the space first, so the command may fail.
    exec(
        "sh",
        "-c",
        """
        size=$(($(df -k --output=avail "$0" | tail -n 1) - $2 * 1024))
        touch "$1" && [ $size -gt 0 ] && fallocate --offset "$(stat -c %s "$1")" --length ${size}KiB "$1"
        """,
        disk().toString(),
        fillerFile(),
        Integer.toString(freeMebibytes));
  }

  /** Deletes the data that {@link #fillDisk} wrote. */
  public void freeDisk() {
    exec("rm", "-f", fillerFile()).orThrow();
  }

  /** Returns a command prefix that runs a command on this host. */
  public List<String> commandPrefix() {
    return files
        .init()
        .orElseThrow(() -> new TestBedException(name + " is down; boot it first"))
        .nsenterPrefix("mount", "uts", "net", "pid");
  }

  private String fillerFile() {
    return disk().resolve("ballast").toString();
  }

  @Override
  public String toString() {
    return name;
  }
}
