package dev.skep.admission.network;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.state.ClusterState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the DNS names that lead a service to several other stacks. A name in the service's own
 * stack is never ambiguous, because it hides the others.
 */
public final class AmbiguousNames {
  /** The names of a service on its networks. */
  private record Member(String name, String stack, Set<NetworkAttachment> networks) {
    static Member of(ServiceSpec spec) {
      return new Member(
          spec.name(), Stack.nameIn(spec.labels()), Set.copyOf(spec.task().networks()));
    }
  }

  /** The services that have each name, by name and then by network. */
  private final SortedMap<String, Map<String, List<Member>>> owners = new TreeMap<>();

  private AmbiguousNames(Collection<Member> members) {
    for (Member member : members) {
      for (NetworkAttachment attachment : member.networks()) {
        Stream.concat(Stream.of(member.name()), attachment.aliases().stream())
            .forEach(name ->
                owners
                    .computeIfAbsent(name.toLowerCase(Locale.ROOT), _ -> new HashMap<>())
                    .computeIfAbsent(attachment.network(), _ -> new ArrayList<>())
                    .add(member));
      }
    }
    owners.values().removeIf(it -> !spanStacks(it.values().stream().flatMap(List::stream)));
  }

  /** Warns once about each name that a transaction makes ambiguous, or gives to another service. */
  public static void check(ClusterState state, TransactionBuilder tx) {
    if (!changesNames(state, tx)) {
      return;
    }
    Map<String, Member> before = members(state.activeSpecs());
    Map<String, Member> after = members(tx.servicesAfter(state).values().stream());
    AmbiguousNames known = new AmbiguousNames(before.values());
    AmbiguousNames next = new AmbiguousNames(after.values());
    for (String name : next.owners.keySet()) {
      for (Member client : after.values()) {
        List<Member> targets = next.ambiguousTargets(name, client);
        if (targets.isEmpty()) {
          continue;
        }
        Set<String> earlier = new HashSet<>();
        Stream.ofNullable(before.get(client.name()))
            .flatMap(old -> known.ambiguousTargets(name, old).stream())
            .forEach(target -> earlier.add(target.name()));
        List<Member> added = targets.stream().filter(it -> !earlier.contains(it.name())).toList();
        if (!added.isEmpty()) {
          tx.warn(warning(name, client, added.getFirst(), targets));
          break;
        }
      }
    }
  }

  private static boolean changesNames(ClusterState state, TransactionBuilder tx) {
    List<Service> written =
        tx.written(Service.class).flatMap(it -> state.service(it.id()).stream()).toList();
    return !members(written.stream().flatMap(it -> state.spec(it.id()).stream()))
        .equals(members(tx.servicesAfter(state, written.stream()).values().stream()));
  }

  private static Map<String, Member> members(Stream<ServiceSpec> specs) {
    return new TreeMap<>(
        specs
            .filter(spec -> !spec.task().networks().isEmpty())
            .collect(Collectors.toMap(ServiceSpec::name, Member::of, (_, b) -> b)));
  }

  /** Returns the services to which a name can lead a client, or none if it is unambiguous. */
  private List<Member> ambiguousTargets(String name, Member client) {
    Map<String, List<Member>> byNetwork = owners.getOrDefault(name, Map.of());
    List<Member> visible =
        client.networks().stream()
            .flatMap(it -> byNetwork.getOrDefault(it.network(), List.of()).stream())
            .toList();
    boolean own =
        !client.stack().isEmpty()
            && visible.stream().anyMatch(it -> it.stack().equals(client.stack()));
    return own || !spanStacks(visible.stream())
        ? List.of()
        : visible.stream().sorted(Comparator.comparing(Member::name)).toList();
  }

  private static boolean spanStacks(Stream<Member> members) {
    return members.map(Member::stack).distinct().limit(2).count() > 1;
  }

  private static AdmissionWarning warning(
      String name, Member client, Member added, List<Member> targets) {
    Member other =
        targets.stream().filter(it -> !it.stack().equals(added.stack())).findFirst().orElseThrow();
    return new AdmissionWarning(
        ChangeRisk.NAME_AMBIGUOUS,
        "for service %s, the name %s refers to both %s and %s; connect to a full service name, or use separate networks"
            .formatted(client.name(), name, added.name(), other.name()),
        false);
  }
}
