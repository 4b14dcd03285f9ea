package dev.skep.testbed;

import dev.skep.testbed.process.DetachedProcess;
import dev.skep.testbed.process.ProcessIdentity;
import dev.skep.testbed.process.TestBedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A set of simulated hosts on one machine, and the network that connects them.
 *
 * <pre>{@code
 * try (TestBed bed = TestBed.builder(directory).hosts(3).registry(true).start()) {
 *   Host first = bed.host(1);
 *   first.docker("run", "-d", "-p", "80:80", bed.images().reference("skep/web:1")).orThrow();
 *   first.cutLink();
 * }
 * }</pre>
 *
 * <p>Unless it was started {@linkplain Builder#detached() detached}, a test bed stops when {@link
 * #close()} is called or when the JVM that started it exits for any reason. Keep a reference to
 * this object while the test bed is in use. Several test beds can run concurrently in different
 * directories.
 */
public final class TestBed implements AutoCloseable {
  private final TestBedDirectory files;
  private final TestBedSpec spec;
  private final TestBedAddresses addresses;
  private final VirtualSwitch bridge;
  private final List<Host> hosts;
  private final Optional<Registry> registry;

  /**
   * The test bed's container images. They are built lazily because building is slow and many tests
   * do not need them.
   */
  private Optional<Images> images = Optional.empty();

  /**
   * The init process, if this JVM started the test bed. Holding this reference keeps its standard
   * input pipe open, which keeps the test bed running.
   */
  @SuppressWarnings("UnusedVariable") // Only keeps the process reachable.
  private final Optional<DetachedProcess> lifeline;

  TestBed(
      TestBedDirectory files,
      TestBedSpec spec,
      TestBedAddresses addresses,
      ProcessIdentity init,
      Optional<DetachedProcess> lifeline) {
    this.files = files;
    this.spec = spec;
    this.addresses = addresses;
    this.bridge = new VirtualSwitch(init);
    this.lifeline = lifeline;
    this.hosts =
        IntStream.rangeClosed(1, spec.hosts())
            .mapToObj(index -> newHost("node-" + index, addresses.host(index), this::startEngine))
            .toList();
    this.registry =
        spec.registry()
            ? Optional.of(
                new Registry(
                    newHost(
                        Registry.HOST_NAME,
                        addresses.registry(),
                        host -> new Registry(host).start())))
            : Optional.empty();
  }

  Host newHost(String name, String address, Consumer<Host> service) {
    return new Host(this, name, address, new HostDirectory(files.hosts().resolve(name)), service);
  }

  private void startEngine(Host host) {
    if (spec.engines() != Engines.NONE) {
      new Engine(host).start(this);
    }
  }

  /**
   * Returns a builder for a test bed in the given directory. The default is three hosts with
   * engines and no registry.
   *
   * @param directory the state directory, which is created if necessary; its path must be short
   *     enough for the Unix sockets in it
   */
  public static Builder builder(Path directory) {
    return new Builder(new TestBedDirectory(directory));
  }

  /**
   * Attaches to the test bed that is running in the given directory, regardless of which process
   * started it.
   *
   * @throws TestBedException if no test bed is running there
   */
  public static TestBed attach(Path directory) {
    TestBedDirectory files = new TestBedDirectory(directory);
    Optional<ProcessIdentity> init =
        TestBedDirectory.readProcess(files.process()).filter(ProcessIdentity::isAlive);
    Optional<TestBedSpec> spec = TestBedDirectory.read(files.spec()).map(TestBedSpec::parse);
    if (init.isEmpty() || spec.isEmpty()) {
      throw new TestBedException(
          "no test bed is running in %s; start one first".formatted(files.path()));
    }
    return new TestBed(
        files, spec.get(), files.addresses().orElseThrow(), init.get(), Optional.empty());
  }

  /**
   * Removes the test bed in the given directory, whether it is running or was left behind by a
   * crash. Does nothing if there is none.
   */
  public static void remove(Path directory) {
    TestBedLifecycle.remove(new TestBedDirectory(directory));
  }

  /** Returns the test bed's state directory. */
  public Path directory() {
    return files.path();
  }

  /**
   * Returns the test bed's name, such as "testbed0". It is unique among running test beds and is
   * also the name of its network interface on this machine.
   */
  public String name() {
    return addresses.name();
  }

  /** Returns this machine's address on the test bed's network, such as "10.87.0.254". */
  public String gateway() {
    return addresses.gateway();
  }

  /**
   * Returns an IPv4 address in the test bed's subnet that no host has, such as "10.87.0.201".
   *
   * @param number the number of the address, from 1 to 39
   */
  public String spareAddress(int number) {
    return addresses.spare(number);
  }

  /** Returns the running hosts on which an IP address is configured, even if their link is cut. */
  public List<Host> holders(String address) {
    return hosts.stream().filter(host -> host.hasAddress(address)).toList();
  }

  /** Returns the hosts in numerical order, excluding the registry host. */
  public List<Host> hosts() {
    return hosts;
  }

  /** Returns the host with the given number, counting from 1. */
  public Host host(int number) {
    if (number < 1 || number > hosts.size()) {
      throw new TestBedException(
          "host %d does not exist; valid hosts are 1 to %d".formatted(number, hosts.size()));
    }
    return hosts.get(number - 1);
  }

  /** Returns the host with the given name, which may be the registry host. */
  public Host host(String name) {
    return allHosts()
        .filter(candidate -> candidate.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new TestBedException(
                "host \"%s\" does not exist; valid hosts are %s"
                    .formatted(
                        name, allHosts().map(Host::name).collect(Collectors.joining(", ")))));
  }

  public Optional<Registry> registry() {
    return registry;
  }

  /** Returns the images that the hosts can run. */
  public synchronized Images images() {
    if (images.isEmpty()) {
      images = Optional.of(new Images(this, Images.buildBase()));
    }
    return images.get();
  }

  /** Blocks all traffic between the two sets of hosts, in addition to any existing partitions. */
  public void partition(Set<Host> sideA, Set<Host> sideB) {
    List<VirtualSwitch.PortPair> pairs = new ArrayList<>();
    for (Host hostA : sideA) {
      for (Host hostB : sideB) {
        pairs.add(new VirtualSwitch.PortPair(hostA.name(), hostB.name()));
        pairs.add(new VirtualSwitch.PortPair(hostB.name(), hostA.name()));
      }
    }
    bridge.drop(pairs);
  }

  /** Drops traffic in one direction only. Traffic in the opposite direction still passes. */
  public void drop(Host from, Host to) {
    bridge.drop(List.of(new VirtualSwitch.PortPair(from.name(), to.name())));
  }

  /** Removes all partitions. Unlike {@link #healAll}, it is safe while a host boots or fails. */
  public void healPartitions() {
    bridge.clearDropRules();
  }

  /** Removes all partitions and reconnects all running hosts. */
  public void healAll() {
    healPartitions();
    allHosts()
        .filter(Host::isUp)
        .filter(candidate -> !candidate.isLinked())
        .forEach(Host::healLink);
  }

  /** Stops everything in the test bed and deletes its files. This method is idempotent. */
  @Override
  public void close() {
    // Do nothing if another test bed has since taken over the directory.
    if (TestBedDirectory.readProcess(files.process()).filter(bridge.init()::equals).isPresent()) {
      TestBedLifecycle.remove(files);
    }
  }

  Stream<Host> allHosts() {
    return Stream.concat(hosts.stream(), registry.stream().map(Registry::host));
  }

  VirtualSwitch bridge() {
    return bridge;
  }

  TestBedAddresses addresses() {
    return addresses;
  }

  String script(String name) {
    return files.script(name).toString();
  }

  TestBedSpec spec() {
    return spec;
  }

  /**
   * Returns the parent of all of the test bed's cgroups. The name is unique within the current
   * boot.
   */
  String controlGroup() {
    return TestBedLifecycle.controlGroup(bridge.init());
  }

  /** Returns the /etc/hosts entries shared by all hosts. */
  String hostsFile() {
    return allHosts()
        .map(candidate -> candidate.address() + " " + candidate.name())
        .collect(Collectors.joining("\n"));
  }

  /** Configures and starts a test bed. This class is not thread-safe. */
  public static final class Builder {
    private final TestBedDirectory files;
    private int hosts = 3;
    private Engines engines = Engines.configuredOr(Engines.INSTALLED);
    private boolean registry;
    private boolean liveRestore = true;
    private int diskMebibytes;
    private boolean detached;

    private Builder(TestBedDirectory files) {
      this.files = files;
    }

    /** Sets the number of hosts, from 1 to 200. */
    public Builder hosts(int count) {
      hosts = count;
      return this;
    }

    /**
     * Sets the engines that the hosts run. The default comes from the {@linkplain
     * Engines#configuredOr system property}, or is the installed engine.
     */
    public Builder engines(Engines desired) {
      engines = desired;
      return this;
    }

    /**
     * Sets whether to run a registry. The default is false. With a registry, hosts pull the
     * standard images from it. Without one, the images are loaded into each engine.
     */
    public Builder registry(boolean desired) {
      registry = desired;
      return this;
    }

    /** Sets whether containers survive a graceful engine restart. The default is true. */
    public Builder liveRestore(boolean desired) {
      liveRestore = desired;
      return this;
    }

    /**
     * Gives each host an in-memory {@linkplain Host#disk() disk} of the given size. By default,
     * hosts have no disk.
     */
    public Builder disks(int mebibytes) {
      diskMebibytes = mebibytes;
      return this;
    }

    /**
     * Keeps the test bed running after this JVM exits, until {@link TestBed#remove} is called or an
     * attached instance is closed.
     */
    public Builder detached() {
      detached = true;
      return this;
    }

    /**
     * Starts the test bed and returns once all engines and the registry respond. It first removes
     * leftovers of a crashed test bed and installs missing Debian packages.
     *
     * @throws TestBedException if a test bed is already running in the directory, or if startup
     *     fails, in which case everything started so far is removed
     */
    public TestBed start() {
      return TestBedLifecycle.start(
          files, new TestBedSpec(hosts, engines, registry, liveRestore, diskMebibytes, detached));
    }
  }
}
