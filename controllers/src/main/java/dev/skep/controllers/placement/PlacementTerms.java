package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.controllers.placement.RelatedServices.Link;
import dev.skep.controllers.placement.TaskLayout.Member;
import dev.skep.controllers.placement.TaskLayout.Presence;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The effect of {@code prefer}, {@code with} and {@code apart} on one task. Each entry becomes a
 * term, which divides the nodes into domains and counts the relevant tasks in each. A term then
 * excludes a node, or adds to its score or its priority.
 */
final class PlacementTerms {
  // The priorities precede all other ranking criteria, because they avoid an eviction or a pending
  // task. Each one outweighs any realistic number of the next.
  private static final int FIXED_FOLLOWER = 1 << 18;
  private static final int UPCOMING_CONFLICT = -(1 << 12);
  private static final int FOLLOWER = 1 << 6;
  private static final int ROOM_FOR_FOLLOWER = 1;

  private final TaskLayout layout;
  private final List<Rule> rules = new ArrayList<>();
  private final List<Term> scores = new ArrayList<>();
  private final List<Term> priorities = new ArrayList<>();

  /** The terms that count the tasks of the task's own service. */
  private final List<Term> own = new ArrayList<>();

  /** For each follower that depends on this task, the domains in which the follower can run. */
  private final List<Term> needs = new ArrayList<>();

  private boolean hasOwnLabelTerm;

  /** The question that the rules answer. It determines whether a task that is leaving counts. */
  enum Purpose {
    /** Whether the task can be assigned now. A leaving task counts only for {@code apart}. */
    ASSIGN,
    /** Whether the task can stay. A leaving task counts only for {@code with}. */
    STAY
  }

  @SuppressWarnings("ArrayRecordComponent") // Terms are never compared.
  record Term(int[] domains, int[] counts, int weight) {
    int at(int node) {
      return node < 0 ? 0 : counts[domains[node]];
    }
  }

  /** A hard rule, with the tasks that it counts. */
  record Rule(Link link, Term term, List<Member> members) {
    boolean excludes(int node) {
      return (term.at(node) > 0) != link.together();
    }

    boolean isSameDomain(int first, int second) {
      return term.domains[first] == term.domains[second];
    }

    ReasonCode code() {
      return link.together() ? ReasonCode.AFFINITY_MISMATCH : ReasonCode.ANTI_AFFINITY_CONFLICT;
    }

    /** Returns why the rule excludes a node, worded to follow the node's name. */
    Reason reason() {
      return code().of("", link.name(), link.entry().per());
    }
  }

  /** Creates the terms that do not depend on other tasks. */
  PlacementTerms(TaskLayout layout, ServiceSpec spec) {
    this.layout = layout;
    for (TaskSpec.Preference preference : spec.task().placement().prefer()) {
      scores.add(
          new Term(
              layout.domains("", false),
              layout.matches(preference.expression()),
              preference.weight()));
    }
  }

  /** Returns all terms of a task. The other tasks in its slot never count. */
  static PlacementTerms of(PlacementModel model, SlotRequest request, Purpose purpose) {
    PlacementTerms terms = new PlacementTerms(model.layout(), request.spec());
    for (Link link : model.links(request)) {
      List<Member> members =
          link.other() == null ? List.of() : model.layout().members(link.other());
      if (!link.together()) {
        terms.addApart(link, members, request, purpose, model);
      } else if (link.incoming()) {
        terms.addFollowers(link, members, request, purpose, model);
      } else {
        terms.addWith(link, members, request, purpose, model);
      }
    }
    return terms;
  }

  private void addWith(
      Link link, List<Member> members, SlotRequest request, Purpose purpose, PlacementModel model) {
    List<Member> targets =
        members.stream().filter(it -> purpose == Purpose.STAY || !it.isLeaving()).toList();
    Term term = mark(link, targets.stream().mapToInt(Member::node), link.entry().weight());
    if (!link.entry().isRule()) {
      scores.add(term);
      return;
    }
    @Nullable Id target = link.other();
    if (target != null
        && model.follows(target, request.service())
        && canLead(link, target, request, model)) {
      boolean sharesNode = purpose == Purpose.ASSIGN && link.entry().per().isEmpty();
      model
          .nodesWithRoom(target, sharesNode ? request.spec() : null)
          .forEach(node -> term.counts[term.domains[node]] = 1);
    }
    rules.add(new Rule(link, term, targets));
  }

  /**
   * Returns whether a task can go first in a cycle of {@code with} rules. No task of the target may
   * be waiting for it, and the target must have a replica left that will join it.
   */
  private boolean canLead(Link link, Id target, SlotRequest request, PlacementModel model) {
    ServiceSpec spec = model.state().spec(target).orElseThrow();
    List<Integer> targets = settled(target, spec).map(Member::node).toList();
    List<Integer> others =
        settled(request.service(), request.spec())
            .filter(it -> !it.isInSlotOf(request))
            .map(Member::node)
            .toList();
    int[] domains = layout.domains(link.entry().per(), true);
    Set<Integer> withTarget = targets.stream().map(it -> domains[it]).collect(Collectors.toSet());
    Set<Integer> withOwn = others.stream().map(it -> domains[it]).collect(Collectors.toSet());
    return withOwn.containsAll(withTarget)
        && withOwn.size() - withTarget.size() < spec.replicas().orElse(0) - targets.size();
  }

  /** Returns the tasks of a service, except those that are leaving or have to leave their nodes. */
  private Stream<Member> settled(Id service, ServiceSpec spec) {
    NodeEligibility eligibility = NodeEligibility.of(spec);
    return layout.members(service).stream()
        .filter(it ->
            !it.isLeaving()
                && (it.request().fixed() || eligibility.matches(layout.node(it.node()))));
  }

  private void addApart(
      Link link, List<Member> members, SlotRequest request, Purpose purpose, PlacementModel model) {
    boolean isOwn = request.service().equals(link.other());
    boolean isRule = link.entry().isRule();
    Term term = emptyTerm(link, -link.entry().weight());
    List<Member> counted = new ArrayList<>();
    List<Integer> upcoming = new ArrayList<>(isOwn ? List.of() : model.expectedNodes(link.name()));
    for (Member member : members) {
      // A canary needs no separate domain, just like the replacement in a start-first update.
      if (member.isInSlotOf(request)
          || (isOwn && (member.request().canary() || (isRule && request.canary())))
          || (member.isLeaving() && (purpose == Purpose.STAY || !isRule))
          || (isOwn && !isRule && !member.ranked())
          || (member.presence() == Presence.EXPECTED && request.fixed())) {
        continue;
      }
      // A new rule binds once the other task has it, so that a blocked update blocks no restart.
      // A task that cannot move gets the rule only after this one has left.
      boolean yields =
          purpose == Purpose.STAY
              && !request.fixed()
              && (member.request().fixed()
                  || (link.incoming()
                      && model
                          .eligibleNodes(member.request().service())
                          .equals(List.of(member.node()))));
      if (isRule && link.incoming() && !link.isDeclaredBy(member.request().spec()) && !yields) {
        upcoming.add(member.node());
      } else {
        counted.add(member);
        term.counts[term.domains[member.node()]]++;
      }
    }
    if (isRule) {
      rules.add(new Rule(link, term, counted));
      if (purpose == Purpose.ASSIGN && !isOwn && link.other() != null) {
        addAwaitedNodes(link.other(), members, model, upcoming);
      }
      addPriority(link, upcoming, UPCOMING_CONFLICT);
    } else {
      scores.add(term);
    }
    if (isOwn && !request.canary()) {
      own.add(term);
      hasOwnLabelTerm |= !link.entry().per().isEmpty();
    }
  }

  /** Adds the nodes of the targets that a service must run with, but has not joined anywhere. */
  private void addAwaitedNodes(
      Id service, List<Member> members, PlacementModel model, List<Integer> nodes) {
    for (Link link : model.links(service)) {
      @Nullable Id target = link.other();
      if (target != null
          && link.together()
          && !link.incoming()
          && link.entry().isRule()
          && !layout.newestDesired(service).isEmpty()) {
        Term present = mark(link, members.stream().mapToInt(Member::node), 0);
        List<Integer> targets =
            layout.members(target).stream()
                .filter(it -> !it.isLeaving())
                .map(Member::node)
                .toList();
        if (targets.stream().allMatch(node -> present.at(node) == 0)) {
          nodes.addAll(targets);
        }
      }
    }
  }

  /** Favors the domains of the followers that no other task of this service is with. */
  private void addFollowers(
      Link link, List<Member> members, SlotRequest request, Purpose purpose, PlacementModel model) {
    List<Member> others =
        layout.members(request.service()).stream()
            .filter(it -> !it.isLeaving() && !it.isInSlotOf(request) && !it.request().canary())
            .toList();
    Term covered = mark(link, others.stream().mapToInt(Member::node), 0);
    List<Integer> fixed = new ArrayList<>();
    List<Integer> alone = new ArrayList<>();
    for (Member member : members) {
      if (!member.isLeaving()
          && covered.at(member.node()) == 0
          && !layout.node(member.node()).evictsTasks()) {
        alone.add(member.node());
        if (member.request().fixed()) {
          fixed.add(member.node());
        }
      }
    }
    if (!link.entry().isRule()) {
      scores.add(mark(link, alone.stream().mapToInt(it -> it), link.entry().weight()));
      return;
    }
    addPriority(link, fixed, FIXED_FOLLOWER);
    addPriority(link, alone, FOLLOWER);
    Id follower = Objects.requireNonNull(link.other());
    if (purpose == Purpose.ASSIGN) {
      List<Integer> room =
          model.nodesWithRoom(follower, link.entry().per().isEmpty() ? request.spec() : null);
      boolean served =
          Stream.concat(room.stream(), members.stream().map(Member::node))
              .anyMatch(node -> covered.at(node) > 0);
      addPriority(link, served ? List.of() : room, ROOM_FOR_FOLLOWER);
    }
    // A follower that is eligible for none of the other tasks' domains depends on this one.
    List<Integer> eligible =
        model.eligibleNodes(follower).stream()
            .filter(it -> !layout.node(it).evictsTasks())
            .toList();
    if (!fixed.isEmpty()) {
      needs.add(mark(link, fixed.stream().mapToInt(it -> it), 0));
    } else if (!eligible.isEmpty()
        && eligible.stream().allMatch(node -> covered.at(node) == 0)
        && !layout.newestDesired(follower).isEmpty()) {
      needs.add(mark(link, eligible.stream().mapToInt(it -> it), 0));
    }
  }

  private void addPriority(Link link, List<Integer> nodes, int weight) {
    if (!nodes.isEmpty()) {
      priorities.add(mark(link, nodes.stream().mapToInt(it -> it), weight));
    }
  }

  private Term emptyTerm(Link link, int weight) {
    int[] domains = layout.domains(link.entry().per(), link.together());
    return new Term(domains, new int[domains.length], weight);
  }

  /** Returns a term that counts 1 in the domains of the given nodes. */
  private Term mark(Link link, IntStream nodes, int weight) {
    Term term = emptyTerm(link, weight);
    nodes.forEach(node -> term.counts[term.domains[node]] = 1);
    return term;
  }

  /** Returns the first rule that excludes a node, or null if none does. */
  @Nullable Rule findViolated(CandidateNode node) {
    for (int i = 0; i < rules.size(); i++) {
      if (rules.get(i).excludes(layout.indexOf(node))) {
        return rules.get(i);
      }
    }
    return null;
  }

  /** Returns the rules that exclude a node. */
  List<Rule> violatedAt(int node) {
    return rules.stream().filter(rule -> rule.excludes(node)).toList();
  }

  /** Returns the sum of the weights of the preferences. A preference to be apart subtracts. */
  int score(CandidateNode node) {
    return sum(scores, node);
  }

  /** Returns how much the rules of other services favor a node. */
  int priority(CandidateNode node) {
    return sum(priorities, node);
  }

  private int sum(List<Term> terms, CandidateNode node) {
    int sum = 0;
    for (int i = 0; i < terms.size(); i++) {
      Term term = terms.get(i);
      sum += term.weight * term.at(layout.indexOf(node));
    }
    return sum;
  }

  /** Returns whether a follower in a node's domain depends on this task. */
  boolean hasFollower(int node) {
    return priorities.stream().anyMatch(term -> term.weight == FOLLOWER && term.at(node) > 0);
  }

  /** Returns whether the followers at a node can move if the task keeps failing there. */
  boolean canLeaveFollowers(CandidateNode node) {
    return priorities.stream()
        .noneMatch(term -> term.weight == FIXED_FOLLOWER && term.at(layout.indexOf(node)) > 0);
  }

  /** Returns whether a follower that depends on this task would be left behind by a move. */
  boolean strandsFollower(int source, int target) {
    return priorities.stream()
        .anyMatch(term ->
            term.weight == FOLLOWER
                && term.at(source) > 0
                && term.domains[source] != term.domains[target]);
  }

  /** Returns whether a follower that depends on this task cannot come to a node's domain. */
  boolean isNeededElsewhere(int node) {
    return needs.stream().anyMatch(term -> term.at(node) == 0);
  }

  /** Returns whether the assignment of a task changes the verdict or the rank of other nodes. */
  boolean assignmentAffectsOtherNodes() {
    return hasOwnLabelTerm;
  }

  /** Counts one more task of the service, so that the terms apply to a further, empty slot. */
  void countAssignment(CandidateNode node) {
    for (int i = 0; i < own.size(); i++) {
      Term term = own.get(i);
      term.counts[term.domains[layout.indexOf(node)]]++;
    }
  }
}
