package dev.skep.agent.floating;

import dev.skep.agent.floating.CheckState.Result;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** The agent's observations that decide whether the node can serve. None needs a manager. */
public interface ServingChecks {
  /** Returns whether the engine responds and its disk works. Does not block. */
  Result engine();

  /** Returns whether the proxy of one of the selected tasks serves. Blocks while it hangs. */
  boolean probeProxy(Predicate<Id> tasks) throws InterruptedException;

  /** Returns the published ports that other processes occupy. Does not block. */
  List<Node.Port> conflictingPorts();

  /** Returns the nodes that should respond on the data path and do not. Does not block. */
  Set<Id> unreachableNodes();

  /** Returns whether the host has rebooted since the cached assignments were saved. */
  boolean hasRebooted();
}
