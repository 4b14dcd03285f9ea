package dev.skep.agent;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NodeNetworks;
import java.util.List;

/**
 * The part of an agent's state from which the node's DNS server answers.
 *
 * @param networks the node's networks, with their services and tasks
 * @param tasks the tasks that are assigned to the node
 */
public record DnsState(NodeNetworks networks, List<AssignedTask> tasks) {
  public DnsState {
    tasks = List.copyOf(tasks);
  }

  /** Returns whether the task with the given network address has custom DNS servers. */
  public boolean hasNameservers(Ipv4 address) {
    return hasNameservers(tasks, address);
  }

  static boolean hasNameservers(List<AssignedTask> tasks, Ipv4 address) {
    return tasks.stream()
        .filter(task -> !task.spec().container().dns().nameservers().isEmpty())
        .flatMap(task -> task.addresses().stream())
        .anyMatch(attachment -> attachment.address().equals(address));
  }
}
