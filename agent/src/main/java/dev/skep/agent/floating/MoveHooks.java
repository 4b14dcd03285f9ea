package dev.skep.agent.floating;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.Reason;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs the {@code onMove} hooks of the floating addresses that this node holds. Never blocks. */
public interface MoveHooks {
  /** Runs nothing, for a runtime that has no engine. */
  MoveHooks NONE =
      addresses ->
          addresses.keySet().stream()
              .collect(Collectors.toMap(id -> id, _ -> new Status(HookState.NONE, null, null)));

  /**
   * This node's view of one address.
   *
   * @param version the version of the assignment, which can arrive before or after its hook
   * @param hasLeader whether the node has a session with the leader, so it is with the majority
   * @param unreachableCandidates the nodes that could hold the address behind a partition
   * @param nodeAddresses this node's own addresses, best first
   */
  record Input(
      long version,
      boolean holding,
      boolean hasLeader,
      Set<Id> unreachableCandidates,
      List<InetAddress> nodeAddresses) {}

  /**
   * The status of one hook.
   *
   * @param failure why the last run failed, or null
   * @param problem why the address should be on another node, or null if this node is suitable
   */
  record Status(HookState state, @Nullable Reason failure, @Nullable Reason problem) {}

  /**
   * Starts and cancels runs, and returns the status of each given address. Call it about every
   * second with all addresses that have a hook, and whenever a holder changes.
   */
  Map<Id, Status> apply(Map<Id, Input> addresses);

  /** Records that another node has held the address too, so its hook may have run last. */
  default void metOtherHolder(Id address) {}

  /** Sets the non-blocking callback that runs when {@link #apply} should be called early. */
  default void setListener(Runnable listener) {}
}
