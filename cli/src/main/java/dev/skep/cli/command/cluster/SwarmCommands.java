package dev.skep.cli.command.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.model.Cluster;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.DashboardView;
import dev.skep.api.wire.rest.JoinToken;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.SwarmInitRequest;
import dev.skep.api.wire.rest.SwarmJoinRequest;
import dev.skep.api.wire.rest.SwarmLeaveRequest;
import dev.skep.api.wire.rest.SwarmReconnectRequest;
import dev.skep.api.wire.rest.SwarmUpdateRequest;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.CommandGroup;
import dev.skep.cli.command.base.NodeOptions;
import dev.skep.cli.command.base.OutputFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code skep swarm} commands. */
@Command(name = "swarm", description = "Create, join, update or leave a cluster")
public final class SwarmCommands extends CommandGroup {
  private static final String DEFAULT_PORT = "2377";
  private static final String DEFAULT_RAFT_PORT = "7946";

  public SwarmCommands() {
    commands.put("ca", CaCommand::new);
    commands.put("init", Init::new);
    commands.put("join", Join::new);
    commands.put("join-token", Token::new);
    commands.put("leave", Leave::new);
    commands.put("unlock", AutolockCommands.Unlock::new);
    commands.put("unlock-key", AutolockCommands.Key::new);
    commands.put("reconnect", Reconnect::new);
    commands.put("update", Update::new);
  }

  private static String joinInstructions(JoinToken token) {
    return ("To add a %s to this swarm, run the following command:\n\n    skep swarm join --token"
            + " %s %s\n")
        .formatted(token.role(), token.token(), token.address());
  }

  @Command(name = "init", description = "Initialize a cluster with this node as its first manager")
  static final class Init extends ClientCommand {
    @Mixin private NodeOptions nodeOptions = new NodeOptions();

    @Option(
        names = "--force-new-cluster",
        description =
            "Create a single-manager cluster from this manager's state, to recover from a permanent"
                + " loss of quorum")
    private boolean force;

    @Option(
        names = "--default-addr-pool",
        paramLabel = "CIDR",
        split = ",",
        description = "Address pool from which network subnets are allocated (repeatable)")
    private List<String> pools = new ArrayList<>();

    @Option(
        names = "--default-addr-pool-mask-length",
        paramLabel = "BITS",
        description = "Prefix length of the subnets allocated from the address pool")
    private int subnetSize;

    @Option(
        names = "--data-path-port",
        paramLabel = "PORT",
        description =
            "UDP port for container traffic, from 1024 to 49151 (default: 4789, as in Docker"
                + " Swarm)")
    private int dataPathPort;

    @Option(
        names = "--encryption-port",
        paramLabel = "PORT",
        description =
            "UDP port for the traffic of encrypted networks, from 1024 to 49151 (default: 7946)")
    private int encryptionPort;

    @Option(
        names = "--encrypt-networks",
        description = "Encrypt the traffic between nodes on all networks")
    private boolean encryptNetworks;

    @Option(
        names = "--autolock",
        description = "Encrypt the managers' keys, so that a restarted manager needs an unlock key")
    private boolean autolock;

    @Override
    public Integer call() {
      SwarmInitRequest request =
          new SwarmInitRequest(
              nodeOptions.advertise(),
              nodeOptions.listen(),
              nodeOptions.dataPath(),
              force,
              nodeOptions.availability(),
              pools,
              subnetSize,
              dataPathPort,
              encryptionPort,
              encryptNetworks,
              autolock);
      SwarmInitRequest.Response result =
          (force ? nodeClient().withLongTimeout() : nodeClient())
              .post("/swarm/init", request, SwarmInitRequest.Response.class);
      println("Swarm initialized: current node (" + result.nodeId() + ") is now a manager.\n");
      println(joinInstructions(result.worker()));
      println(
          "To add a manager to this swarm, run 'skep swarm join-token manager' and follow the"
              + " instructions.\n");
      if (autolock) {
        println(AutolockCommands.instructions(AutolockCommands.currentKey(daemon())));
      }
      NodeView.ManagerStatus manager =
          daemon().get("/nodes/" + result.nodeId(), NodeView.Detail.class).node().manager();
      if (manager != null) {
        print(nonDefaultPortsNote(manager, daemon().get("/cluster", ClusterView.class)));
      }
      return ok();
    }
  }

  /**
   * Returns a note about non-default ports for firewall configuration, or an empty string if the
   * defaults are used.
   */
  private static String nonDefaultPortsNote(NodeView.ManagerStatus manager, ClusterView cluster) {
    String port = manager.address().replaceFirst(".*:", "");
    String raftPort = manager.raftAddress().replaceFirst(".*:", "");
    return port.equals(DEFAULT_PORT)
            && raftPort.equals(DEFAULT_RAFT_PORT)
            && cluster.dataPathPort() == Cluster.Spec.DEFAULT_DATA_PATH_PORT
            && cluster.encryptionPort() == Cluster.Spec.DEFAULT_ENCRYPTION_PORT
        ? ""
        : ("Open these ports between the hosts: %s/tcp (cluster management), %s/tcp (Raft), %s/udp"
                + " (container traffic), and %s/udp (encrypted networks). Network subnets are"
                + " allocated from %s.\n")
            .formatted(
                port,
                raftPort,
                cluster.dataPathPort(),
                cluster.encryptionPort(),
                String.join(", ", cluster.addressPools()));
  }

  @Command(
      name = "join",
      description = "Join a cluster as a worker or manager, depending on the token")
  static final class Join extends ClientCommand {
    /** About ten times the length of a token. */
    private static final int MAX_TOKEN_BYTES = 1024;

    @Mixin private NodeOptions nodeOptions = new NodeOptions();

    @Option(names = "--token", paramLabel = "TOKEN", description = "Join token (SWMTKN-1-…)")
    private @Nullable String token;

    @Option(names = "--token-stdin", description = "Read the join token from standard input")
    private boolean tokenStdin;

    @Parameters(
        paramLabel = "HOST[:PORT]",
        arity = "1..*",
        description = "Manager addresses, tried in order")
    private List<String> managers = new ArrayList<>();

    @Override
    public Integer call() {
      if (tokenStdin == (token != null)) {
        throw CliException.usage("specify either --token or --token-stdin");
      }
      SwarmJoinRequest request =
          new SwarmJoinRequest(
              managers,
              token == null ? readToken() : token,
              nodeOptions.advertise(),
              nodeOptions.listen(),
              nodeOptions.dataPath(),
              nodeOptions.availability());
      SwarmJoinRequest.Response result =
          nodeClient().post("/swarm/join", request, SwarmJoinRequest.Response.class);
      println("This node joined a swarm as a " + result.role() + ".");
      return ok();
    }

    private String readToken() {
      try {
        return new String(invocation().in().readNBytes(MAX_TOKEN_BYTES), UTF_8).strip();
      } catch (IOException e) {
        throw CliException.failed("cannot read the token: " + e.getMessage());
      }
    }
  }

  @Command(name = "join-token", description = "Display or rotate a join token")
  static final class Token extends ClientCommand {
    @Option(
        names = {"-q", "--quiet"},
        description = "Only display the token")
    private boolean quiet;

    @Option(names = "--rotate", description = "Generate a new token and invalidate the old one")
    private boolean rotate;

    @Mixin private OutputFormat output = new OutputFormat();

    @Parameters(paramLabel = "worker|manager", description = "Role of the joining node")
    private String role = "";

    @Override
    public Integer call() {
      if (!role.equals("worker") && !role.equals("manager")) {
        throw CliException.usage("unknown role " + role + ": use worker or manager");
      }
      JoinToken token =
          rotate
              ? daemon()
                  .post("/swarm/join-token", new JoinToken.RotateRequest(role), JoinToken.class)
              : daemon().get("/swarm/join-token?role=" + role, JoinToken.class);
      if (quiet) {
        println(token.token());
        return ok();
      }
      String heading = rotate ? "Successfully rotated " + role + " join token.\n\n" : "";
      print(
          output.render(
              RecordMapper.toTree(token), () -> heading + joinInstructions(token) + "\n"));
      return ok();
    }
  }

  @Command(name = "leave", description = "Leave the cluster")
  static final class Leave extends ClientCommand {
    @Option(
        names = {"-f", "--force"},
        description =
            "Leave even if this breaks quorum, removes the last manager, or loses a pushed image")
    private boolean force;

    @Override
    public Integer call() {
      nodeClient().post("/swarm/leave", new SwarmLeaveRequest(force));
      println("Node left the swarm.");
      return ok();
    }
  }

  @Command(
      name = "reconnect",
      description = "Reconnect this node after its address or a manager's has changed")
  static final class Reconnect extends ClientCommand {
    @Option(
        names = {"-f", "--force"},
        description = "Turn this manager into a worker and delete its copy of the cluster state")
    private boolean force;

    @Option(
        names = "--advertise-addr",
        paramLabel = "ADDRESS",
        description = "New address of this node (format: <ip|interface|hostname>)")
    private String advertise = "";

    @Option(
        names = "--data-path-addr",
        paramLabel = "ADDRESS",
        description = "New address or interface of this node for container traffic")
    private String dataPath = "";

    @Parameters(
        paramLabel = "HOST[:PORT]",
        arity = "0..1",
        description = "New address of a manager")
    private String address = "";

    @Override
    public Integer call() {
      SwarmReconnectRequest request =
          new SwarmReconnectRequest(address, force, advertise, dataPath);
      if (address.isEmpty() && (force || !request.changesAddresses())) {
        throw CliException.usage(
            "specify a manager's address"
                + (force ? "" : ", --advertise-addr, or --data-path-addr"));
      }
      String advertised =
          nodeClient().withLongTimeout().post("/swarm/reconnect", request).at("address").text();
      if (request.changesAddresses() && advertised.isEmpty()) {
        throw CliException.failed("this node's skepd cannot change its address; upgrade it first");
      }
      println("This node reconnected to the swarm.");
      if (!advertise.isEmpty()
          && nodeClient().get("/info", DaemonInfo.class).role().equals("manager")) {
        println(
            "If it is the only manager, run 'skep swarm reconnect %s' on each worker."
                .formatted(advertised));
      }
      return ok();
    }
  }

  @Command(name = "update", description = "Update the cluster settings")
  static final class Update extends ClientCommand {
    @Option(
        names = "--encrypt-networks",
        description =
            "Encrypt the traffic between nodes on all networks, including existing ones. To turn it off, use --encrypt-networks=false")
    private @Nullable Boolean encryptNetworks;

    @Option(
        names = "--auto-rebalance",
        description =
            "Rebalance services after a node joins or returns. To turn it off, use --auto-rebalance=false")
    private @Nullable Boolean autoRebalance;

    @Option(
        names = "--autolock",
        description =
            "Encrypt the managers' keys, so that a restarted manager needs an unlock key. To turn it off, use --autolock=false")
    private @Nullable Boolean autolock;

    @Mixin private final DashboardOptions dashboard = new DashboardOptions();

    @Override
    public Integer call() {
      Optional<SwarmUpdateRequest.Dashboard> change = dashboard.change();
      boolean hasSettings = encryptNetworks != null || autoRebalance != null || change.isPresent();
      if (!hasSettings && autolock == null) {
        throw CliException.usage("specify a setting to change, such as --encrypt-networks");
      }
      if (hasSettings) {
        daemon()
            .post(
                "/swarm/update",
                new SwarmUpdateRequest(encryptNetworks, autoRebalance, change.orElse(null)));
      }
      String instructions =
          autolock == null ? "" : AutolockCommands.update(daemon(), invocation(), autolock);
      print("Swarm updated.\n" + instructions);
      if (change.filter(SwarmUpdateRequest.Dashboard::enabled).isPresent()) {
        DashboardOptions.report(
            daemon().list("/swarm/dashboard", DashboardView.class), invocation());
      }
      return ok();
    }
  }
}
