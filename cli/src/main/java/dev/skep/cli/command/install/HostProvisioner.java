package dev.skep.cli.command.install;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.JoinToken;
import dev.skep.api.wire.rest.NetworkCheckView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ContextStore;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.Waiter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.stream.Stream;

/**
 * Checks hosts, installs a release on them, and joins them to a cluster. Each step skips the hosts
 * that need no change, and throws {@link CliException} on failure.
 *
 * @param isManager selects the hosts that join as managers
 */
record HostProvisioner(
    Invocation invocation,
    ProvisioningSteps steps,
    RemoteHosts hosts,
    ReleaseFiles release,
    JoinPreflight preflight,
    Predicate<RemoteHost> isManager) {

  /** A network test can fail once while the other nodes add their tunnels to a new node. */
  private static final int MAX_NETWORK_TESTS = 3;

  /** Runs all checks and prints the plan, without changing a host. */
  void check(boolean encrypted, HostIdentity identity) {
    for (RemoteHost host : hosts.all()) {
      nodeOf(host)
          .flatMap(node ->
              NodeInventory.hasUniqueName(node, preflight.nodes())
                  ? identity.findProblem(host, node)
                  : Optional.of(
                      "several nodes are named "
                          + node.hostname()
                          + "; remove or rename all but one"))
          .ifPresent(problem -> hosts.problems().add(host.facts().login(), problem));
    }
    hosts.inParallel(host -> {
      Consumer<String> report = problem -> hosts.problems().add(host.facts().login(), problem);
      preflight.problems(host.facts(), isManager.test(host)).forEach(report);
      host.run(List.of("unreachable"), managerEndpoints(host))
          .lines()
          .sorted()
          .map(
              "cannot reach the manager port %s; allow it in the firewalls, or set --advertise-addr"
                  ::formatted)
          .forEach(report);
      if (!host.facts().isMember()) {
        versionProblem().ifPresent(report);
        release.archiveFor(host.facts());
      }
    });
    hosts.problems().requireChecksPassed();
    for (RemoteHost host : hosts.all()) {
      host.report(
          host.facts().isMember()
              ? "already a " + nodeOf(host).orElseThrow().role() + " of this cluster"
              : "will join as a %s with the address %s".formatted(role(host), address(host)));
      if (!host.facts().hasEngine() || host.facts().isEngineStopped()) {
        host.report(
            "will " + (host.facts().hasEngine() ? "start" : "install") + " the Docker Engine");
      }
    }
    boolean exposed =
        newHosts().map(this::address).map(Ipv4::parse).anyMatch(ip -> !Cidr.isPrivate(ip));
    if (exposed && !encrypted) {
      invocation.printNotice(
          "warning: container traffic between public addresses is not encrypted; to encrypt it,"
              + " run 'skep swarm update --encrypt-networks'");
    }
  }

  private Optional<String> versionProblem() {
    List<String> versions =
        preflight.nodes().stream()
            .filter(node -> node.manager() != null)
            .map(node -> node.host().skepVersion())
            .distinct()
            .toList();
    return versions.isEmpty() || versions.contains(release.version())
        ? Optional.empty()
        : Optional.of(
            "the release is skep %s, but the managers run %s; use their release, or run 'skep cluster upgrade' first"
                .formatted(release.version(), String.join(" and ", versions)));
  }

  /** Returns the addresses that a host must reach. Only managers connect to the Raft port. */
  private List<String> managerEndpoints(RemoteHost from) {
    List<String> endpoints = new ArrayList<>();
    for (NodeView node : preflight.nodes()) {
      if (node.manager() != null && node.manager().reachability().equals("reachable")) {
        endpoints.add(node.manager().address());
        if (isManager.test(from)) {
          endpoints.add(node.manager().raftAddress());
        }
      }
    }
    for (RemoteHost manager :
        newHosts().filter(isManager).filter(host -> !host.equals(from)).toList()) {
      preflight
          .address(manager.facts())
          .ifPresent(ip ->
              manager.facts().managerPorts().stream()
                  .limit(isManager.test(from) ? 2 : 1)
                  .forEach(port -> endpoints.add(ip + ":" + port)));
    }
    return endpoints;
  }

  /** Installs the release and its dependencies, and starts the daemons. */
  void install() {
    hosts.inParallel(host -> {
      HostFacts facts = host.facts();
      if (!facts.hasEngine()) {
        host.report("installing the Docker Engine");
      }
      host.run("prepare");
      if (!facts.isMember()
          && !facts.daemon().map(DaemonInfo::version).equals(Optional.of(release.version()))) {
        ReleaseFiles.Archive archive = release.archiveFor(facts);
        host.stage(archive);
        if (facts.hasPreviousFiles()) {
          host.run("validate_staged", archive.name());
        }
        host.report("installing skep " + release.version());
        host.run("install_staged", archive.name());
      }
    });
    hosts.problems().requireNone("the installation is incomplete");
  }

  /** Creates the cluster on a host, with additional options for {@code skep swarm init}. */
  void initialize(RemoteHost host, List<String> options) {
    enroll(host, "creating the cluster", List.of("skep", "swarm", "init"), options);
  }

  /**
   * Joins a host.
   *
   * @param tokens returns the join token for a role
   * @param paused whether the new node accepts no tasks until it is activated
   */
  void join(RemoteHost host, Function<String, JoinToken> tokens, boolean paused) {
    if (!host.facts().isMember()) {
      JoinToken token = tokens.apply(role(host));
      enroll(
          host,
          "joining as a " + role(host),
          List.of("skep_with_secret", token.token(), "swarm", "join"),
          paused
              ? List.of("--availability=pause", "--token-stdin", token.address())
              : List.of("--token-stdin", token.address()));
    }
  }

  private void enroll(RemoteHost host, String step, List<String> command, List<String> options) {
    host.report(step);
    List<String> arguments =
        Stream.concat(Stream.of("--advertise-addr", address(host)), options.stream()).toList();
    try {
      awaitJoin(() -> host.run(command, arguments), host::daemonInfo, steps);
    } catch (CliException e) {
      String login = host.facts().login();
      hosts.problems().add(login, withSshCommands(String.valueOf(e.getMessage()), login), e.code());
    }
    hosts.problems().requireNone("skep is installed, but not all hosts have joined");
  }

  /**
   * Prefixes the commands in a host's error message with {@code ssh}. On the user's computer, they
   * would otherwise act on a manager of the current context.
   *
   * @param login the SSH destination, as {@code [USER@]HOST[:PORT]}
   */
  static String withSshCommands(String message, String login) {
    String prefix = "ssh ssh://" + login + (login.startsWith("root@") ? " " : " sudo ");
    return message.replaceAll(
        "(?:sudo )?(skep (?:swarm leave|info))", Matcher.quoteReplacement(prefix) + "$1");
  }

  /**
   * Runs a join command. The command fails if the join is slow, or if an earlier run has started
   * one. The daemon continues to join in both cases, so this method then waits for the daemon.
   */
  static void awaitJoin(
      Runnable command, Supplier<Optional<DaemonInfo>> daemon, ProvisioningSteps steps) {
    try {
      command.run();
    } catch (CliException failure) {
      steps.await(
          Waiter.continuation("The join", "skep info") + " To cancel it, run 'skep swarm leave'.",
          Duration.ZERO,
          () -> joinProgress(daemon, failure));
    }
  }

  /** Returns why a join is incomplete, or empty if it has succeeded. Throws if it has failed. */
  private static Optional<String> joinProgress(
      Supplier<Optional<DaemonInfo>> daemon, CliException failure) {
    DaemonInfo info;
    try {
      info = daemon.get().orElseThrow(() -> failure);
    } catch (CliException _) {
      // The daemon does not respond, or the SSH connection was lost.
      throw failure;
    }
    return switch (info.state()) {
      case "active" -> Optional.empty();
      case "pending", "loading" ->
          Optional.of(
              "the host is still joining" + (info.error().isEmpty() ? "" : ": " + info.error()));
      default -> throw info.error().isEmpty() ? failure : CliException.failed(info.error());
    };
  }

  /** Waits until the hosts are healthy nodes and can exchange container traffic. */
  void verify(Supplier<List<NodeView>> nodes, Supplier<NetworkCheckView> networkCheck) {
    List<String> names = hosts.all().stream().map(host -> host.facts().hostname()).toList();
    steps.await(Duration.ZERO, () -> unavailability(names, nodes.get()));
    invocation.out().println("Testing the network between the nodes");
    invocation.out().flush();
    AtomicInteger tests = new AtomicInteger();
    steps.await(
        Duration.ZERO,
        () -> {
          NetworkCheckView check = networkCheck.get();
          // A node is skipped until it has tunnels, so its problems are not known yet.
          for (NetworkCheckView.Finding skipped : check.skipped()) {
            if (check.nodes() > 1 && names.containsAll(skipped.nodes())) {
              return Optional.of(skipped.nodes().getFirst() + ": " + skipped.message());
            }
          }
          List<NetworkCheckView.Finding> findings =
              check.problems().stream()
                  .filter(finding -> !Collections.disjoint(finding.nodes(), names))
                  .toList();
          if (tests.incrementAndGet() == MAX_NETWORK_TESTS) {
            findings.forEach(
                finding -> hosts.problems().add(finding.nodes().getFirst(), finding.message()));
            hosts.problems().requireNone("all hosts have joined, but the network test failed");
          }
          return findings.stream().map(NetworkCheckView.Finding::message).findFirst();
        });
  }

  /** Returns why one of the hosts is not a healthy node, or empty if all of them are. */
  static Optional<String> unavailability(List<String> hostnames, List<NodeView> nodes) {
    Stream<String> missing =
        hostnames.stream()
            .filter(name -> nodes.stream().noneMatch(node -> node.hostname().equals(name)))
            .map(name -> name + " is not a node of this cluster");
    Stream<String> unhealthy =
        nodes.stream()
            .filter(node -> hostnames.contains(node.hostname()))
            .flatMap(node -> UpgradeRules.unavailability(node).stream());
    return Stream.concat(missing, unhealthy).findFirst();
  }

  /** Returns the context with the SSH addresses of the hosts. */
  ContextStore.Context addTo(ContextStore.Context context) {
    ContextStore.Context result = context;
    for (RemoteHost host : hosts.all()) {
      boolean manager =
          nodeOf(host).map(UpgradeRules::isManager).orElseGet(() -> isManager.test(host));
      result = result.withNode(host.facts().hostname(), host.address(), manager);
    }
    return result;
  }

  /** Returns the existing node that a host claims to be. */
  private Optional<NodeView> nodeOf(RemoteHost host) {
    return preflight.nodes().stream()
        .filter(node -> host.facts().isMember() && host.facts().isHostOf(node))
        .findFirst();
  }

  private Stream<RemoteHost> newHosts() {
    return hosts.all().stream().filter(host -> !host.facts().isMember());
  }

  private String address(RemoteHost host) {
    return preflight.address(host.facts()).orElseThrow();
  }

  private String role(RemoteHost host) {
    return isManager.test(host) ? "manager" : "worker";
  }
}
