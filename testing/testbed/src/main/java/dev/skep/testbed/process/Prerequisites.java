package dev.skep.testbed.process;

import dev.skep.testbed.Disks;
import dev.skep.testbed.QemuGuest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks and installs the requirements for running a test bed: Linux, root privileges and several
 * tools from Debian packages.
 */
public final class Prerequisites {
  private static final Duration INSTALL_TIMEOUT = Duration.ofMinutes(10);

  private static final String TRAEFIK_VERSION = "3.7.1";

  /** The lock file for apt-get calls. The shell scripts of the test bed use the same file. */
  private static final String APT_LOCK = "/run/skep-apt.lock";

  /**
   * Number of bytes to read when checking whether a binary is statically linked. A dynamically
   * linked binary specifies its loader in its first page (see PT_INTERP in elf(5)).
   */
  private static final int FIRST_PAGE_BYTES = 4096;

  private record Tool(String executable, String debianPackage) {}

  private static final List<Tool> BASE_TOOLS =
      List.of(
          new Tool("ip", "iproute2"),
          new Tool("nft", "nftables"),
          new Tool("nsenter", "util-linux"),
          new Tool("unshare", "util-linux"),
          new Tool("setsid", "util-linux"),
          new Tool("rsync", "rsync"),
          new Tool("mount", "mount"));
  private static final Tool ENGINE = new Tool("dockerd", "docker.io");
  private static final Tool IPTABLES = new Tool("iptables", "iptables");
  private static final Tool CLIENT = new Tool("docker", "docker-cli");
  private static final Tool REGISTRY = new Tool("docker-registry", "docker-registry");
  private static final List<Tool> BROWSER =
      List.of(new Tool("chromium", "chromium"), new Tool("npm", "npm"));
  private static final Tool EMULATOR = new Tool("qemu-system-x86_64", "qemu-system-x86");
  private static final Tool STATIC_SHELL = new Tool("busybox", "busybox-static");
  private static final List<Tool> FILE_SYSTEMS =
      List.of(
          new Tool("mkfs.ext4", "e2fsprogs"),
          new Tool("mkfs.xfs", "xfsprogs"),
          new Tool("xfs_io", "xfsprogs"));
  private static final List<Tool> MONITORING =
      List.of(new Tool("prometheus", "prometheus"), new Tool("promtool", "prometheus"));
  private static final Tool TERMINAL = new Tool("tmux", "tmux");
  private static final Tool EATMYDATA = new Tool("eatmydata", "eatmydata");

  /** The directory in which Debian installs Python modules. Only Debian's own Python uses it. */
  private static final String PYTHON_MODULES = "/usr/lib/python3/dist-packages/";

  private static final List<Tool> CLIENTS =
      List.of(
          new Tool("/usr/bin/python3", "python3"),
          new Tool(PYTHON_MODULES + "docker", "python3-docker"),
          new Tool(PYTHON_MODULES + "jsondiff", "python3-jsondiff"),
          new Tool(PYTHON_MODULES + "yaml", "python3-yaml"),
          new Tool("ansible-playbook", "ansible"),
          new Tool("npm", "npm"));

  private Prerequisites() {}

  /**
   * Installs missing tools if apt-get is available, and prints a one-line notice to standard error.
   *
   * @throws TestBedException if a tool is still missing; the message lists the packages to install
   */
  public static void ensure(boolean engines, boolean registry) {
    requireRoot("a test bed");
    ensure("the test bed", () -> missingTools(engines, registry));
  }

  /**
   * Checks that this process runs as root on Linux.
   *
   * @param purpose the thing that requires root, for the error message
   * @throws TestBedException if the process is not root
   */
  public static void requireRoot(String purpose) {
    if (!isRoot()) {
      throw new TestBedException(purpose + " requires root on Linux; run this as root");
    }
  }

  /** Installs any missing tools that a {@link QemuGuest} requires. */
  public static void ensureForGuest() {
    ensure(
        "the QEMU guest",
        () -> {
          List<Tool> missing = missingTools(false, false);
          if (Command.find(EMULATOR.executable()).isEmpty()) {
            missing.add(EMULATOR);
          }
          if (staticBusybox().isEmpty()) {
            missing.add(STATIC_SHELL);
          }
          return missing;
        });
  }

  /** Installs any missing tools that a guest host requires. */
  public static void ensureForGuestHost() {
    ensure(
        "the guest host",
        () ->
            findMissing(
                List.of(
                    EMULATOR, new Tool("mke2fs", "e2fsprogs"), new Tool("ssh", "openssh-client"))));
  }

  /** Installs a browser, and npm for downloading the tools that check web pages. */
  public static void ensureForBrowser() {
    ensure("the browser test", () -> findMissing(BROWSER));
  }

  /** Installs any missing tools that {@link Disks} requires. */
  public static void ensureForDisks() {
    ensure(
        "the power failure simulation",
        () -> {
          List<Tool> missing = missingTools(false, false);
          missing.addAll(findMissing(FILE_SYSTEMS));
          return missing;
        });
  }

  /** Checks for root, and installs the tools that tests of volume transfers require. */
  public static void ensureForTransfers() {
    requireRoot("a volume transfer");
    ensure(
        "the volume transfer",
        () ->
            findMissing(
                List.of(new Tool("rsync", "rsync"), new Tool("/usr/bin/python3", "python3"))));
  }

  /** Installs the tools that tests of captures need, in addition to those for transfers. */
  public static void ensureForCaptures() {
    ensureForTransfers();
    ensure(
        "the volume capture",
        () ->
            findMissing(
                List.of(
                    new Tool("mkfs.xfs", "xfsprogs"),
                    new Tool("mkfs.ext4", "e2fsprogs"),
                    new Tool("setfacl", "acl"),
                    new Tool("setfattr", "attr"))));
  }

  /** Installs {@code eatmydata}, which turns a process's fsync calls into no-ops. */
  public static void ensureEatMyData() {
    ensure("the test that disables fsync", () -> findMissing(List.of(EATMYDATA)));
  }

  /** Installs the tools for network tests: a userspace WireGuard implementation and a firewall. */
  public static void ensureForNetworks() {
    ensure(
        "the network tests",
        () ->
            findMissing(List.of(new Tool("wireguard-go", "wireguard-go"), new Tool("ufw", "ufw"))));
  }

  /**
   * Unpacks firewalld into a directory and installs its libraries. The package itself is not
   * installed, because it would enable the firewall on this machine.
   */
  public static void unpackFirewalld(Path directory) {
    ensure(
        "the firewalld test",
        () ->
            findMissing(
                List.of(
                    new Tool("dbus-daemon", "dbus"),
                    new Tool(PYTHON_MODULES + "firewall", "python3-firewall"),
                    new Tool(PYTHON_MODULES + "nftables", "python3-nftables"))));
    String script =
        """
        mkdir -p "$0"; cd "$0"; apt-get download -q firewalld; dpkg -x *.deb .
        cd usr/share/polkit-1/actions; cp *.server.policy.choice org.fedoraproject.FirewallD1.policy
        """;
    Command.of("sh", "-ec", script, directory.toString()).run(INSTALL_TIMEOUT).orThrow();
  }

  /**
   * Unpacks the OpenSSH server into a directory and installs the client. The server's package is
   * not installed, because it would enable logins to this machine.
   *
   * @return the path of {@code sshd}
   */
  public static Path unpackSshd(Path directory) {
    // The tcpd package depends on libwrap, which sshd needs.
    ensure(
        "the SSH test",
        () -> findMissing(List.of(new Tool("ssh", "openssh-client"), new Tool("tcpdchk", "tcpd"))));
    String script =
        "mkdir -p \"$0\"; cd \"$0\"; apt-get download -q openssh-server; dpkg -x *.deb .";
    Command.of("sh", "-ec", script, directory.toString()).run(INSTALL_TIMEOUT).orThrow();
    return directory.resolve("usr/sbin/sshd");
  }

  /** Installs docker-py, Ansible with its Docker modules, and npm. */
  public static void ensureForClients() {
    ensure("the Docker API client test", () -> findMissing(CLIENTS));
  }

  /**
   * Installs Prometheus and {@code promtool}, which validates Prometheus configuration and metrics.
   */
  public static void ensureForMonitoring() {
    ensure("the metrics test", () -> findMissing(MONITORING));
  }

  /** Installs {@code tmux}, which tests use as a terminal emulator. */
  public static void ensureForTerminals() {
    ensure("the terminal test", () -> findMissing(List.of(TERMINAL)));
  }

  /** Installs aiosmtpd, which is the tests' SMTP server. */
  public static void ensureForMail() {
    ensure(
        "the email test",
        () -> findMissing(List.of(new Tool(PYTHON_MODULES + "aiosmtpd", "python3-aiosmtpd"))));
  }

  /** Installs Squid, which is the tests' HTTP proxy. */
  public static void ensureForHttpProxy() {
    ensure("the HTTP proxy tests", () -> findMissing(List.of(new Tool("squid", "squid"))));
  }

  /** Installs {@code age}, the reference implementation of the format of backup files. */
  public static void ensureForBackups() {
    ensure("the backup format test", () -> findMissing(List.of(new Tool("age", "age"))));
  }

  /** Installs {@code curl}, which the tutorial and the demo use. */
  public static void ensureForTutorial() {
    ensure("the tutorial test", () -> findMissing(List.of(new Tool("curl", "curl"))));
  }

  /** Installs {@code curl}, with which the chaos test sends requests from its hosts. */
  public static void ensureForChaos() {
    ensure("the chaos test", () -> findMissing(List.of(new Tool("curl", "curl"))));
  }

  /** Installs keepalived, which nodes need to hold a floating address. */
  public static void ensureForFloatingAddresses() {
    ensure(
        "the floating address test",
        () -> findMissing(List.of(new Tool("keepalived", "keepalived"))));
  }

  /** Installs Pebble, which is an ACME server for tests, and the tools for setting it up. */
  public static void ensureForAcmeServer() {
    ensure(
        "the ACME server",
        () ->
            findMissing(
                List.of(
                    new Tool("pebble", "pebble"),
                    new Tool("openssl", "openssl"),
                    new Tool("curl", "curl"))));
  }

  /** Installs HAProxy, and the tools for creating certificates and sending HTTPS requests. */
  public static void ensureForProxy() {
    ensure(
        "the proxy test",
        () ->
            findMissing(
                List.of(
                    new Tool("haproxy", "haproxy"),
                    new Tool("openssl", "openssl"),
                    new Tool("curl", "curl"))));
  }

  /** Installs a name server, Git, and Python, in which the test plugins are written. */
  public static void ensureForHardenedEngines() {
    ensure(
        "the test of hardened engines",
        () ->
            findMissing(
                List.of(
                    new Tool("dnsmasq", "dnsmasq-base"),
                    new Tool("git", "git"),
                    new Tool("/usr/bin/python3", "python3"))));
  }

  /** Installs zsh and fish, and {@code tmux} to run them in a terminal. */
  public static void ensureForShells() {
    ensure(
        "shell completion tests",
        () -> findMissing(List.of(TERMINAL, new Tool("zsh", "zsh"), new Tool("fish", "fish"))));
  }

  /**
   * Returns the Traefik executable. Debian has no package, so unless it is on the search path, it
   * is installed from conda-forge with micromamba.
   */
  public static Path traefik() {
    return fromCondaForge("traefik", "traefik", TRAEFIK_VERSION);
  }

  /**
   * Returns the executable of the S3 server SeaweedFS, which is installed like {@link #traefik}.
   */
  public static Path seaweedFs() {
    return fromCondaForge("weed", "seaweedfs", "4.18");
  }

  /**
   * Returns the executable of Docker Compose from conda-forge. The search path is ignored, because
   * tests record the behavior of this version.
   */
  public static Path dockerCompose() {
    return installFromCondaForge("docker-compose", "docker-compose", "5.5.1");
  }

  /** Returns the executable of the Git server Gitea, which is installed like {@link #traefik}. */
  public static Path gitea() {
    return fromCondaForge("gitea", "gitea", "1.25.5");
  }

  private static Path fromCondaForge(String program, String packageName, String version) {
    return Command.find(program)
        .orElseGet(() -> installFromCondaForge(program, packageName, version));
  }

  private static Path installFromCondaForge(String program, String packageName, String version) {
    Path prefix = Path.of("/var/cache/skep/" + packageName + "-" + version);
    Path executable = prefix.resolve("bin/" + program);
    if (!Files.isExecutable(executable)) {
      if (Command.find("micromamba").isEmpty()) {
        throw new TestBedException("this test requires micromamba to install " + program);
      }
      Command.of(
              "micromamba",
              "create",
              "--quiet",
              "--yes",
              "--prefix=" + prefix,
              "--channel=conda-forge",
              packageName + "=" + version)
          .run(Duration.ofMinutes(10))
          .orThrow();
    }
    return executable;
  }

  private static void ensure(String purpose, Supplier<List<Tool>> missing) {
    // The second round installs the Docker CLI if the engine's package did not include it.
    for (int round = 1; round <= 2; round++) {
      List<Tool> tools = missing.get();
      if (!tools.isEmpty() && isRoot() && Command.find("apt-get").isPresent()) {
        install(purpose, tools);
      }
    }
    List<Tool> stillMissing = missing.get();
    if (!stillMissing.isEmpty()) {
      throw new TestBedException(
          "%s requires %s; install the Debian packages %s"
              .formatted(
                  purpose,
                  stillMissing.stream().map(Tool::executable).collect(Collectors.joining(", ")),
                  String.join(" ", packages(stillMissing))));
    }
  }

  /** Returns this machine's statically linked BusyBox, from which images are built. */
  public static Optional<Path> staticBusybox() {
    return Command.searchPath().stream()
        .map(directory -> directory.resolve("busybox"))
        .filter(Files::isExecutable)
        .filter(Prerequisites::isStatic)
        .findFirst();
  }

  private static List<Tool> missingTools(boolean engines, boolean registry) {
    List<Tool> needed = new ArrayList<>(BASE_TOOLS);
    if (engines) {
      needed.addAll(List.of(ENGINE, IPTABLES, CLIENT));
    }
    if (registry) {
      needed.add(REGISTRY);
    }
    List<Tool> missing = new ArrayList<>(findMissing(needed));
    if ((engines || registry) && staticBusybox().isEmpty()) {
      missing.add(STATIC_SHELL);
    }
    return missing;
  }

  private static List<Tool> findMissing(List<Tool> tools) {
    return tools.stream().filter(tool -> Command.find(tool.executable()).isEmpty()).toList();
  }

  private static void install(String purpose, List<Tool> tools) {
    List<String> packages = packages(tools);
    System.err.println(
        "Installing prerequisites for "
            + purpose
            + ": apt-get install "
            + String.join(" ", packages));
    aptGet(List.of(), "update", "-q");
    aptGet(packages, "install", "-q", "-y", "--no-install-recommends");
  }

  private static void aptGet(List<String> packages, String... arguments) {
    // Test JVMs run in parallel, and "apt-get update" fails instead of waiting for its lock, so
    // serialize the calls. The options wait for other installations and retry if a mirror fails.
    Command.of(
            List.of(
                "flock",
                APT_LOCK,
                "apt-get",
                "-o",
                "DPkg::Lock::Timeout=300",
                "-o",
                "Acquire::Retries=3"),
            Stream.concat(Stream.of(arguments), packages.stream()).toArray(String[]::new))
        .withEnvironment(Map.of("DEBIAN_FRONTEND", "noninteractive"))
        .run(INSTALL_TIMEOUT)
        .orThrow();
  }

  private static List<String> packages(List<Tool> tools) {
    boolean withEngine = tools.contains(ENGINE);
    return List.copyOf(
        new TreeSet<>(
            tools.stream()
                // The engine's package may include the CLI, in which case no separate package
                // exists.
                .filter(tool -> !(withEngine && tool.equals(CLIENT)))
                .map(Tool::debianPackage)
                .toList()));
  }

  private static boolean isStatic(Path executable) {
    try (InputStream stream = Files.newInputStream(executable)) {
      String page = new String(stream.readNBytes(FIRST_PAGE_BYTES), StandardCharsets.ISO_8859_1);
      return page.startsWith("\u007fELF") && !page.contains("/ld-");
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Returns whether this process runs as root on Linux, which is required to run a test bed and to
   * install packages.
   */
  public static boolean isRoot() {
    try {
      return Integer.valueOf(0).equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid"));
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }
}
