package dev.skep.admission.applyset;

import dev.skep.api.Id;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.model.ApplySet.Member;
import dev.skep.api.model.ApplySet.Origin;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SourceLocation;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which members of an apply set came from the source of a request, and may therefore be
 * pruned by it. Unrelated files share a set unless the user names one.
 */
final class PruneScope {
  private final ClusterState state;
  private final List<Member> members;
  private final Map<Id, ObjectName> defined;
  private final Provenance provenance;
  private final boolean isChosenSet;

  /** The new location of each source that the request applies from another place. */
  private final Map<String, String> moved = new HashMap<>();

  /** The sources of the members that the request defines again. */
  private final Set<String> overlapping = new HashSet<>();

  private final Set<Instant> creationTimes = new HashSet<>();
  private final Set<String> knownFiles = new HashSet<>();

  /**
   * Creates the scope of a request.
   *
   * @param members the members before the request
   * @param defined the objects that the manifests define, by ID
   * @param isChosenSet whether the user has named the set, which says that its members belong
   *     together
   */
  PruneScope(
      ClusterState state,
      List<Member> members,
      Map<Id, ObjectName> defined,
      Provenance provenance,
      boolean isChosenSet) {
    this.state = state;
    this.members = members;
    this.defined = defined;
    this.provenance = provenance;
    this.isChosenSet = isChosenSet;
    Map<List<String>, Integer> matches = new HashMap<>();
    for (Member member : members) {
      @Nullable ObjectName name = defined.get(member.object());
      if (name == null) {
        continue;
      }
      addEvidence(member, name);
      @Nullable Origin before = member.origin();
      @Nullable Origin now = provenance.origins().get(name);
      if (before != null && now != null) {
        overlapping.add(before.source());
        if (!before.equals(now) && before.file().equals(now.file())) {
          matches.merge(List.of(before.source(), now.source()), 1, Integer::sum);
        }
      }
    }
    matches.forEach((sources, count) -> {
      if (isCopy(sources.getFirst(), sources.getLast(), count)) {
        moved.put(sources.getFirst(), sources.getLast());
      }
    });
  }

  /**
   * Returns whether a source is an earlier one at another place, and not a part that was split off
   * or a project that shares a few objects with it.
   *
   * @param shared the number of objects that both define in the same file
   */
  private boolean isCopy(String earlier, String source, int shared) {
    if (!isChosenSet
        && (!SourceLocation.name(earlier).equals(SourceLocation.name(source))
            || (SourceLocation.isInRepository(earlier) && SourceLocation.isInRepository(source)))) {
      return false;
    }
    long before =
        members.stream()
            .map(Member::origin)
            .filter(it -> it != null && it.source().equals(earlier))
            .count();
    long now =
        provenance.origins().values().stream().filter(it -> it.source().equals(source)).count();
    return shared == now || 2L * shared > before;
  }

  private void addEvidence(Member member, ObjectName name) {
    @Nullable String file = provenance.foundIn().get(name);
    if (file != null && member.fields().isEmpty()) {
      knownFiles.add(normalize(file));
      state
          .resource(member.kind(), member.object())
          .ifPresent(resource -> {
            creationTimes.add(resource.meta().createdAt());
            filesOf(resource).forEach(knownFiles::add);
          });
    }
  }

  /** Returns the origin that a member has after the request, or empty if it is not known. */
  Optional<Origin> originOf(Member member) {
    @Nullable ObjectName name = defined.get(member.object());
    return name != null
        ? Optional.ofNullable(provenance.origins().get(name))
        : Optional.ofNullable(member.origin())
            .map(it -> new Origin(moved.getOrDefault(it.source(), it.source()), it.file()));
  }

  /** Returns whether a member that the manifests do not define came from the request's source. */
  boolean covers(Member member) {
    return originOf(member)
        .filter(_ -> !provenance.sources().isEmpty())
        .map(origin ->
            provenance.sources().stream()
                .anyMatch(source -> SourceLocation.isWithin(origin.location(), source)))
        .orElseGet(() -> isChosenSet || wasAppliedWithDefinedMember(member));
  }

  /** Returns whether a user might expect the request to prune a member that it does not cover. */
  boolean isInDoubt(Member member) {
    @Nullable Origin origin = member.origin();
    return origin == null
        || provenance.sources().isEmpty()
        || overlapping.contains(origin.source());
  }

  /**
   * Without an origin, a member counts if one transaction created it together with an object that
   * the directory still defines, or if its stack history has one of that directory's files.
   */
  private boolean wasAppliedWithDefinedMember(Member member) {
    return state
        .resource(member.kind(), member.object())
        .filter(resource ->
            creationTimes.contains(resource.meta().createdAt())
                || filesOf(resource).anyMatch(knownFiles::contains))
        .isPresent();
  }

  /** A name without a directory, such as {@code compose.yml}, says nothing about its source. */
  private static Stream<String> filesOf(Resource resource) {
    return resource instanceof Stack stack
        ? stack.current().stream()
            .flatMap(revision -> revision.files().stream())
            .map(PruneScope::normalize)
            .filter(name -> name.matches(".*/.*\\.ya?ml"))
        : Stream.empty();
  }

  private static String normalize(String file) {
    return file.replaceFirst("^(\\./)+", "");
  }
}
