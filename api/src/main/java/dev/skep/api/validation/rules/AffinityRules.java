package dev.skep.api.validation.rules;

import dev.skep.api.Id;
import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Strings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the placement rules of a stack that name an unknown service, or that no cluster can
 * satisfy. A task needs a group of other tasks in its location: those that it reaches through
 * {@code with} rules and shared pinned volumes. The rules of each such group must be compatible.
 *
 * <p>The check never rejects rules that can be met. It can miss a contradiction, whose tasks then
 * stay pending.
 */
public final class AffinityRules {
  /** Maximum number of services to compare with each service, which keeps the cost linear. */
  private static final int MAX_GROUP = 32;

  /** Maximum number of {@code per} values to check for each service, for the same reason. */
  private static final int MAX_LEVELS = 4;

  private static final Id ANY_SERVICE = new Id(0, 0);

  private final Map<String, Member> members = new TreeMap<>();

  /** A service, and the violations that are reported for it. */
  private static final class Member {
    final ServiceSpec spec;
    final Placement placement;
    final Map<String, AllowedValues> allowed;
    final List<Link> together = new ArrayList<>();
    final List<Link> followers = new ArrayList<>();
    final List<Link> apart = new ArrayList<>();
    final Map<String, Violation> violations = new LinkedHashMap<>();

    Member(ServiceSpec spec) {
      this.spec = spec;
      placement = spec.task().placement();
      allowed = AllowedValues.of(placement);
    }

    String name() {
      return shorten(spec.name());
    }

    /** Returns a service's name as the stack's file spells it. */
    String shorten(String service) {
      String prefix = Stack.nameIn(spec.labels()) + "_";
      return service.startsWith(prefix) ? service.substring(prefix.length()) : service;
    }

    /** Returns the fixed number of replicas, or 0 if the service has none. */
    long replicas() {
      return spec.autoscale() == null ? spec.replicas().orElse(0) : 0;
    }

    void report(String path, Rule rule, Object... values) {
      violations.putIfAbsent(path, new Violation(path, rule, List.of(values), ""));
    }
  }

  /**
   * A relation to another service.
   *
   * @param path the field that causes it
   * @param cause a clause that explains why the services are together, or empty
   */
  private record Link(Member target, String per, String path, String cause) {}

  private AffinityRules(Collection<ServiceSpec> stack) {
    stack.forEach(spec -> members.put(spec.name(), new Member(spec)));
  }

  /** Returns the violations among all services of one stack, by service name. */
  public static Map<String, List<Violation>> check(Collection<ServiceSpec> stack) {
    if (stack.stream().noneMatch(spec -> spec.task().placement().hasExtensions())) {
      return Map.of();
    }
    AffinityRules rules = new AffinityRules(stack);
    rules.members.values().forEach(rules::linkRules);
    rules.linkVolumes();
    rules.members.values().forEach(AffinityRules::checkMember);
    Map<String, List<Violation>> found = new TreeMap<>();
    rules.members.forEach(
        (name, member) -> found.put(name, List.copyOf(member.violations.values())));
    found.values().removeIf(List::isEmpty);
    return found;
  }

  private void linkRules(Member member) {
    PlacementRules.forEach(
        PlacementRules.WITH,
        member.placement.affinity(),
        (path, rule) ->
            resolve(member, "with", path, rule)
                .ifPresent(target -> {
                  if (target.spec.isJob()) {
                    member.report(path, Rule.AFFINITY_JOB, target.name());
                  }
                  member.together.add(
                      new Link(
                          target,
                          rule.per(),
                          path,
                          "'%s' must run with '%s'".formatted(member.name(), target.name())));
                  if (target.replicas() == 1
                      && member.replicas() > 0
                      && target.followers.size() < MAX_GROUP) {
                    target.followers.add(
                        new Link(
                            member,
                            rule.per(),
                            "",
                            "'%s' must run with the only replica of '%s'"
                                .formatted(member.name(), target.name())));
                  }
                }));
    PlacementRules.forEach(
        PlacementRules.APART,
        member.placement.antiAffinity(),
        (path, rule) ->
            resolve(member, "apart", path, rule)
                .ifPresent(target -> member.apart.add(new Link(target, rule.per(), path, ""))));
  }

  /** Returns the target of a rule. Returns empty for a preference or an unknown service. */
  private Optional<Member> resolve(Member member, String key, String path, Affinity affinity) {
    @Nullable Member target = members.get(affinity.service());
    if (target == null) {
      String name = Strings.oneLine(member.shorten(affinity.service()));
      // A suggestion compares all names, so each service gets only one.
      List<String> known =
          member.violations.isEmpty()
              ? members.values().stream().map(Member::name).filter(it -> !it.equals(name)).toList()
              : List.of();
      member.report(
          path + ".service",
          Rule.AFFINITY_UNKNOWN,
          key,
          name,
          SpellingSuggester.suggestion(name, known));
    }
    return Optional.ofNullable(target).filter(_ -> affinity.isRule());
  }

  private void linkVolumes() {
    Map<String, List<Member>> users = new TreeMap<>();
    Set<String> pinned = new HashSet<>();
    for (Member member : members.values()) {
      // A file does not show whether a stored service keeps a copy on each node.
      ServiceSpec spec = member.spec.withSharesVolumes(false);
      for (VolumeUse use : VolumeUse.of(ANY_SERVICE, spec, spec.mode(), 1)) {
        List<Member> sharers = users.computeIfAbsent(use.name(), _ -> new ArrayList<>());
        if (use.followsBinding() && sharers.size() < MAX_GROUP) {
          sharers.add(member);
        }
        if (use.pins()) {
          pinned.add(use.name());
        }
      }
    }
    users.keySet().retainAll(pinned);
    users.forEach((volume, sharers) ->
        sharers.forEach(from -> sharers.forEach(to -> linkVolume(volume, from, to))));
  }

  /** With a volume for each slot, the surplus slots of the larger service have no partner. */
  private static void linkVolume(String volume, Member from, Member to) {
    if (!from.equals(to)
        && from.replicas() <= Math.max(1, to.replicas())
        && from.together.size() < MAX_GROUP) {
      from.together.add(
          new Link(
              to,
              "",
              "task.container.mounts",
              "'%s' shares the pinned volume %s with '%s'"
                  .formatted(from.name(), volume, to.name())));
    }
  }

  /**
   * Returns the root and the services that must be in its location, with the links that lead to
   * them.
   */
  private static Map<Member, Link> group(Member root, String per) {
    List<Link> queue = new ArrayList<>(List.of(new Link(root, per, "", "")));
    Map<Member, Link> group = new LinkedHashMap<>(Map.of(root, queue.getFirst()));
    for (int i = 0; i < queue.size(); i++) {
      Link via = queue.get(i);
      // A conflict among the root's own followers is reported at their rules.
      List<Link> followers = i == 0 ? List.of() : via.target.followers;
      for (Link next : Stream.concat(via.target.together.stream(), followers.stream()).toList()) {
        if ((next.per.isEmpty() || next.per.equals(per))
            && !group.containsKey(next.target)
            && group.size() < MAX_GROUP) {
          queue.add(i == 0 ? next : new Link(next.target, per, via.path, causes(via, next)));
          group.put(next.target, queue.getLast());
        }
      }
    }
    return group;
  }

  private static String causes(Link first, Link second) {
    return Stream.of(first.cause, second.cause)
        .filter(it -> !it.isEmpty())
        .collect(Collectors.joining(" and "));
  }

  private static void checkMember(Member root) {
    Stream<String> labels =
        group(root, "").keySet().stream().flatMap(it -> it.together.stream()).map(Link::per);
    for (String per : Stream.concat(Stream.of(""), labels).distinct().limit(MAX_LEVELS).toList()) {
      Map<Member, Link> group = group(root, per);
      group.values().forEach(link -> checkApart(link, group, per));
      group.values().stream().skip(1).forEach(link -> checkReplicas(root, link, per));
      // Services that use only Swarm's constraints are accepted, as in Swarm.
      if (group.keySet().stream().anyMatch(it -> it.placement.hasExtensions())) {
        checkConstraints(root, group, per);
      }
    }
    for (Link rule : root.apart) {
      findLackOfLocations(root, rule)
          .ifPresent(cause ->
              root.report(
                  rule.path, Rule.APART_CONTRADICTION, root.name(), rule.target.name(), cause));
    }
  }

  /** Tasks on one node have the same value for every label, so any rule separates them. */
  private static boolean separates(Link apart, String per) {
    return per.isEmpty() || per.equals(apart.per);
  }

  private static void checkApart(Link link, Map<Member, Link> group, String per) {
    Member member = link.target;
    for (Link rule : member.apart) {
      @Nullable Link other = group.get(rule.target);
      if (other != null && !rule.target.equals(member) && separates(rule, per)) {
        member.report(
            rule.path,
            Rule.APART_CONTRADICTION,
            member.name(),
            rule.target.name(),
            causes(link, other));
      }
    }
  }

  private static void checkReplicas(Member root, Link link, String per) {
    boolean alone =
        root.apart.stream().anyMatch(rule -> rule.target.equals(root) && separates(rule, per));
    long perLocation = alone ? 1 : per.isEmpty() ? root.placement.maxReplicasPerNode() : 0;
    long capacity = perLocation * link.target.replicas();
    if (capacity > 0 && root.replicas() > capacity) {
      root.report(link.path, Rule.AFFINITY_REPLICAS, link.cause);
    }
  }

  private static void checkConstraints(Member root, Map<Member, Link> group, String per) {
    Map<String, AllowedValues> common = new HashMap<>();
    group.forEach((member, link) ->
        member.allowed.forEach((key, values) -> {
          if ((per.isEmpty() || per.equals(key))
              && values.count() > 0
              && common.merge(key, values, AllowedValues::intersect).count() == 0) {
            root.report(link.path, Rule.AFFINITY_CONSTRAINTS, link.cause, key);
            common.remove(key);
          }
        }));
  }

  /** Returns why the constraints leave too few locations for an {@code apart} rule, if they do. */
  private static Optional<String> findLackOfLocations(Member member, Link rule) {
    Member other = rule.target;
    for (String key : List.of(rule.per, "node.id", "node.hostname")) {
      AllowedValues own = member.allowed.getOrDefault(key, AllowedValues.ANY);
      if (other.equals(member)
          ? own.count() < member.replicas()
          : own.count() == 1 && own.equals(other.allowed.get(key))) {
        return Optional.of("the conditions on " + key + " allow too few values");
      }
    }
    boolean everywhere =
        other.spec.mode() instanceof Mode.Global
            && !other.equals(member)
            && other.placement.platforms().isEmpty()
            && !other.allowed.containsKey("node.ip")
            && member.allowed.entrySet().containsAll(other.allowed.entrySet());
    return everywhere
        ? Optional.of("that global service runs on all of its nodes")
        : Optional.empty();
  }
}
