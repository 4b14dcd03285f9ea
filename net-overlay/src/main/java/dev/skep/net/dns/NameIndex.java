package dev.skep.net.dns;

import dev.skep.api.Id;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Backend.State;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The names and addresses on one network. Immutable after construction.
 *
 * <p>A name can have several owners, for example when two stacks on the same network both have a
 * service called {@code db}. It then resolves to the addresses of all owners that have the highest
 * {@link Precedence}.
 *
 * <p>A task gets its own address for a name of its service if its health check connects to that
 * name. Otherwise, the check would test other tasks, or fail until one of them is healthy. The
 * command of a check may hide the name in a script or in the image, so a starting task also gets
 * its own address if the name leads to no healthy task.
 */
final class NameIndex {
  /** Prefix that resolves a service name to its healthy tasks, even if it has a virtual IP. */
  private static final String TASKS_PREFIX = "tasks.";

  /** Like {@link #TASKS_PREFIX}, but includes the tasks that are not healthy yet. */
  private static final String ALL_TASKS_PREFIX = "all-tasks.";

  /**
   * The owners of a name, from highest to lowest precedence. Services come first, so that {@code
   * hostname: db} in the service {@code db} does not bypass the virtual IP.
   */
  private enum Precedence {
    SERVICE,
    /** A starting task whose hostname is the name of its own service. */
    STARTING_TASK_OF_SERVICE,
    /** A stopping task with such a hostname, which its {@code pre_stop} hook may need. */
    DRAINING_TASK_OF_SERVICE,
    SERVICE_WITHOUT_ADDRESS,
    /** A healthy task or a standalone container. */
    SERVING,
    STARTING,
    DRAINING,
    UNAVAILABLE
  }

  private record Entry(Precedence precedence, List<Ipv4> addresses) {}

  /** A name of a service, as queried by one of the service's tasks. */
  private record OwnName(Id task, String name) {}

  private final Map<OwnName, Ipv4> ownAddresses = new HashMap<>();
  private final Map<String, Entry> entries = new HashMap<>();
  private final Map<Ipv4, String> names = new HashMap<>();
  private final Map<Ipv4, String> hostnames = new HashMap<>();

  NameIndex(Overlay overlay) {
    // The ingress network has no DNS records. It only carries published-port traffic, and clients
    // that share another network with the service should use that network instead.
    if (!overlay.isIngress()) {
      for (Service service : overlay.services()) {
        addService(service);
        service.tasks().forEach(this::addTask);
        addSlots(service);
      }
      overlay.containers().forEach(container -> addContainer(container.attachment()));
      overlay.services().forEach(this::addOwnNames);
    }
  }

  /** Requires all other names, because another service can have the same alias. */
  private void addOwnNames(Service service) {
    boolean serving = service.tasks().stream().anyMatch(task -> task.state() == State.SERVING);
    for (String name : names(service).map(Question::canonicalize).toList()) {
      boolean unserved =
          !serving
              && addresses(name).orElse(List.of()).stream()
                  .allMatch(address -> address.equals(service.address()));
      for (Backend task : service.tasks()) {
        if (task.checkedNames().contains(name) || (unserved && task.isJoining())) {
          ownAddresses.put(new OwnName(task.id(), name), task.address());
        }
      }
    }
  }

  private static Stream<String> names(Service service) {
    return Stream.concat(Stream.of(service.name()), service.aliases().stream());
  }

  private void addService(Service service) {
    List<Ipv4> serving = select(service, task -> task.state() == State.SERVING);
    List<Ipv4> all = select(service, task -> task.state() == State.SERVING || task.isJoining());
    Ipv4 virtualIp = service.address();
    if (virtualIp != null) {
      names.put(virtualIp, service.name());
    }
    names(service)
        .forEach(name -> {
          List<Ipv4> addresses = virtualIp == null ? serving : List.of(virtualIp);
          addServiceName(name, Precedence.SERVICE, addresses);
          addServiceName(TASKS_PREFIX + name, Precedence.SERVICE, serving);
          addServiceName(ALL_TASKS_PREFIX + name, Precedence.SERVICE, all);
          if (addresses.isEmpty()) {
            addServiceName(
                name,
                Precedence.DRAINING_TASK_OF_SERVICE,
                select(
                    service,
                    task ->
                        task.state() == State.DRAINING && task.hostname().equalsIgnoreCase(name)));
            addServiceName(
                name,
                Precedence.STARTING_TASK_OF_SERVICE,
                select(
                    service, task -> task.isJoining() && task.hostname().equalsIgnoreCase(name)));
          }
        });
  }

  private static List<Ipv4> select(Service service, Predicate<Backend> filter) {
    return service.tasks().stream().filter(filter).map(Backend::address).toList();
  }

  private void addServiceName(String name, Precedence precedence, List<Ipv4> addresses) {
    add(name, addresses.isEmpty() ? Precedence.SERVICE_WITHOUT_ADDRESS : precedence, addresses);
  }

  private void addTask(Backend task) {
    Precedence precedence =
        switch (task.state()) {
          case SERVING -> Precedence.SERVING;
          case STARTING, UNREADY, CANARY -> Precedence.STARTING;
          case DRAINING -> Precedence.DRAINING;
          case UNAVAILABLE -> Precedence.UNAVAILABLE;
        };
    List<Ipv4> addresses =
        precedence == Precedence.UNAVAILABLE ? List.of() : List.of(task.address());
    add(task.name(), precedence, addresses);
    add(task.hostname(), precedence, addresses);
    add(task.container(), precedence, addresses);
    names.put(task.address(), task.name());
  }

  private void addSlots(Service service) {
    NodeNetworks.SlotNames slots = service.slots();
    if (slots != null) {
      slots.hostnames().forEach(name -> add(name, Precedence.UNAVAILABLE, List.of()));
      service.tasks().stream()
          .filter(task -> slots.reverse() && !task.hostname().isEmpty())
          .forEach(task -> hostnames.put(task.address(), task.hostname()));
    }
  }

  private void addContainer(Attachment container) {
    List<Ipv4> addresses = List.of(container.address());
    container.names().forEach(name -> add(name, Precedence.SERVING, addresses));
    add(container.container(), Precedence.SERVING, addresses);
    names.putIfAbsent(
        container.address(),
        container.names().isEmpty() ? container.container() : container.names().getFirst());
  }

  private void add(String name, Precedence precedence, List<Ipv4> addresses) {
    String key = Question.canonicalize(name);
    if (key.isEmpty()) {
      return;
    }
    Entry entry = entries.get(key);
    if (entry == null || precedence.compareTo(entry.precedence()) < 0) {
      entries.put(key, new Entry(precedence, new ArrayList<>(addresses)));
    } else if (precedence == entry.precedence()) {
      entry.addresses().addAll(addresses);
    }
  }

  /**
   * Returns the addresses for a canonical name, or an empty optional if it does not exist.
   *
   * @param client the task that sent the query, or empty for a standalone container
   */
  Optional<List<Ipv4>> addresses(String name, Optional<Id> client) {
    return client
        .map(task -> ownAddresses.get(new OwnName(task, name)))
        .map(List::of)
        .or(() -> addresses(name));
  }

  private Optional<List<Ipv4>> addresses(String name) {
    return Optional.ofNullable(entries.get(name))
        .map(entry -> entry.addresses().stream().distinct().toList());
  }

  /** Returns the hostname of the slot that keeps an address, or empty if there is none. */
  Optional<String> hostname(Ipv4 address) {
    return Optional.ofNullable(hostnames.get(address));
  }

  /** Returns the name of the service or container that has an address. */
  Optional<String> name(Ipv4 address) {
    return Optional.ofNullable(names.get(address));
  }
}
