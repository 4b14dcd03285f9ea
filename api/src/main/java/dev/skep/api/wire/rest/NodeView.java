package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The API representation of a node.
 *
 * @param id the node ID
 * @param hostname the node's hostname
 * @param self whether this is the node that handled the request
 * @param role {@code worker} or {@code manager}
 * @param availability {@code active}, {@code pause}, or {@code drain}
 * @param state {@code unknown}, {@code down}, {@code ready}, or {@code disconnected}
 * @param message the reason for the state, or empty if there is none
 * @param conditions the node's network problems; empty if the node is down
 * @param health the health condition
 * @param address the source address of the node's session
 * @param manager the manager status, or null for a worker
 * @param labels the node labels, which placement constraints can match
 * @param spec the {@code spec} of the node's manifest
 * @param host the host's resources and software versions
 * @param tasks the number of tasks that are assigned to the node and are not being shut down
 * @param version the revision at which the spec was last written
 * @param createdAt the time at which the node joined
 * @param updatedAt the commit time of the last spec update
 */
public record NodeView(
    String id,
    String hostname,
    boolean self,
    String role,
    String availability,
    String state,
    String message,
    List<Condition> conditions,
    HealthView health,
    String address,
    @Nullable ManagerStatus manager,
    Map<String, String> labels,
    Tree spec,
    HostView host,
    int tasks,
    long version,
    Instant createdAt,
    Instant updatedAt) {
  public NodeView {
    conditions = Immutable.list(conditions);
    labels = WireDefaults.map(labels);
  }

  /** Returns the node's dedication, or an empty string if it has none. */
  public String dedicated() {
    return spec.at("dedicated").text();
  }

  /** Returns the message and the messages of all conditions as one line. */
  public String messageWithConditions() {
    return Stream.concat(Stream.of(message), conditions.stream().map(Condition::message))
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining("; "));
  }

  /**
   * A network problem that requires operator action. It does not affect the node's state.
   *
   * @param type {@code peer-unreachable}, {@code mtu-too-large}, {@code firewall-broken}, {@code
   *     subnet-conflict}, {@code address-conflict}, {@code network-failed}, {@code proxy-failed},
   *     {@code engine-setting}, or {@code open-file-limit}
   * @param message what is wrong and how to fix it
   */
  public record Condition(String type, String message) {}

  /**
   * The Raft status of a manager.
   *
   * @param leader whether the manager is the leader
   * @param reachability whether the leader can replicate its Raft log to the manager: {@code
   *     reachable}, {@code unreachable}, or {@code unknown}
   * @param address the {@code host:port} address of the manager's API
   * @param raftAddress the {@code host:port} address at which the other managers reach the manager
   *     for Raft replication
   * @param alarm a condition that prevents the manager from working and requires operator action,
   *     or empty if none is known
   */
  public record ManagerStatus(
      boolean leader, String reachability, String address, String raftAddress, String alarm) {}

  /**
   * A node with the additional details returned by inspect.
   *
   * @param node the node summary
   * @param trustRoot the PEM-encoded root certificate that the node trusts, or empty if the cluster
   *     no longer has it
   * @param issuer the PEM-encoded certificate of the root that signed the node's certificate, or
   *     empty if the cluster no longer has it
   * @param removalBlockers the reasons why removing the node after a drain would abandon data
   * @param removalVolumes the volumes with that data, which a removal must name
   * @param budgetMembers the node's desired tasks that have a disruption budget
   * @param drainObstacle why a disruption budget blocks a drain until an operator acts, or null
   * @param floatingAddresses the node's part in each floating address
   */
  public record Detail(
      NodeView node,
      String trustRoot,
      String issuer,
      List<String> removalBlockers,
      List<String> removalVolumes,
      List<Member> budgetMembers,
      @Nullable ReasonView drainObstacle,
      List<Address> floatingAddresses) {
    public Detail {
      floatingAddresses = Immutable.list(floatingAddresses);
      removalBlockers = Immutable.list(removalBlockers);
      removalVolumes = Immutable.list(removalVolumes);
      budgetMembers = Immutable.list(budgetMembers);
    }
  }

  /**
   * A node's part in a floating address, for which drains and maintenance wait.
   *
   * @param name the name of the floating address
   * @param state the node's state for the address. Allowed values: the constants of this record.
   * @param message a description of the state
   */
  public record Address(String name, String state, String message) {
    /** The node receives the address's clients. */
    public static final String SERVING = "serving";

    /** The node is leaving, and serves until another node has taken over. */
    public static final String MOVING = "moving";

    /** The node is leaving, but its successor is not ready, or the hook has failed there. */
    public static final String BLOCKED = "blocked";

    /** The node is leaving, but no other node can take the address. */
    public static final String STRANDED = "stranded";

    /** The node is an active candidate, but is not ready to serve the address. */
    public static final String UNREADY = "unready";

    /** The node does not receive the address's clients, and is ready if it has to be. */
    public static final String IDLE = "idle";
  }

  /**
   * A task that has a disruption budget.
   *
   * @param taskId the task's ID
   * @param mayStayStopped whether a drain leaves the task stopped, while its budget keeps other
   *     members running
   */
  public record Member(String taskId, boolean mayStayStopped) {}

  /**
   * A partial update of a node.
   *
   * @param role {@code manager} or {@code worker}, or null to leave the role unchanged
   * @param availability {@code active}, {@code pause}, or {@code drain}, or null to leave the
   *     availability unchanged
   * @param labelsAdd the labels to add or update
   * @param labelsRemove the label keys to remove; the request is rejected if a key does not exist
   * @param dedicated the name that a service must request to run on the node, an empty string to
   *     remove it, or null to leave it unchanged
   */
  public record Patch(
      @Nullable String role,
      @Nullable String availability,
      Map<String, String> labelsAdd,
      List<String> labelsRemove,
      @Nullable String dedicated) {
    public Patch {
      labelsAdd = WireDefaults.map(labelsAdd);
      labelsRemove = Immutable.list(labelsRemove);
    }

    /** Creates an update that leaves the dedication unchanged. */
    public Patch(
        @Nullable String role,
        @Nullable String availability,
        Map<String, String> labelsAdd,
        List<String> labelsRemove) {
      this(role, availability, labelsAdd, labelsRemove, null);
    }
  }

  /**
   * A request to give a node another name.
   *
   * @param name (required) the new name, which no other node may have
   */
  public record RenameRequest(String name) {
    public RenameRequest {
      name = Immutable.string(name);
    }
  }
}
