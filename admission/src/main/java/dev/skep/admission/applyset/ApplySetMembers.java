package dev.skep.admission.applyset;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.ApplySet.Member;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.store.Store;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Tracks the members of one apply set before and after a request, and checks them against the
 * members of other sets.
 */
final class ApplySetMembers {
  /** Maximum length of a list of names in a message, in characters. */
  private static final int MAX_NAMES_LENGTH = 200;

  /** Maximum total length of the origins, so that a large set still fits into a transaction. */
  private static final int MAX_ORIGIN_CHARACTERS = Store.MAX_TRANSACTION_BYTES / 8;

  private static final Comparator<Key> ORDER =
      Comparator.comparing(Key::kind).thenComparing(Key::object);

  private final ClusterState state;
  private final TransactionBuilder tx;
  private final String name;
  private final Optional<ApplySet> before;
  private final List<ApplySet> others;
  private final Set<ObjectName> transferred;

  /** The other sets that lose members to this one, as they will be afterward, by ID. */
  private final Map<Id, ApplySet> shrunk = new TreeMap<>();

  private final Map<Key, Member> after = new TreeMap<>(ORDER);
  private final Set<Key> processed = new HashSet<>();

  /** The kinds and names of the existing objects that join the set. */
  private final Set<String> adopted = new TreeSet<>();

  private record Key(Kind kind, Id object) {}

  ApplySetMembers(
      ClusterState state, TransactionBuilder tx, String name, Set<ObjectName> transferred) {
    this.transferred = transferred;
    this.state = state;
    this.tx = tx;
    this.name = name;
    before = state.idByName(Kind.SET, name).flatMap(state::applySet);
    others =
        state
            .resources(Kind.SET)
            .map(ApplySet.class::cast)
            .filter(set -> !set.meta().name().equals(name))
            .sorted(Comparator.comparing(set -> set.meta().name()))
            .toList();
    before.ifPresent(set ->
        set.members().stream()
            .filter(this::exists)
            .forEach(member -> after.put(key(member), member)));
  }

  private static Key key(Member member) {
    return new Key(member.kind(), member.object());
  }

  private static Key key(Resource resource) {
    return new Key(resource.kind(), resource.id());
  }

  private boolean exists(Member member) {
    return state.resource(member.kind(), member.object()).isPresent();
  }

  /**
   * Returns the apply set, other than this one, that owns the entire object rather than individual
   * fields, if any.
   */
  private Optional<ApplySet> otherOwner(Resource resource) {
    return others.stream()
        .filter(set ->
            set.member(resource.kind(), resource.id())
                .filter(member -> !member.pendingDeletion())
                .isPresent())
        .findFirst();
  }

  /** Rejects an object that another apply set owns. */
  void checkNotOwnedByOtherSet(Resource resource) {
    otherOwner(resource)
        .ifPresent(set -> {
          throw Rejection.alreadyExists(
              ("%s %s belongs to set %s; use --set %s, or remove it from that set's"
                      + " manifests first")
                  .formatted(
                      resource.kind().displayName(),
                      resource.meta().name(),
                      set.meta().name(),
                      set.meta().name()));
        });
  }

  /** Adds an object to the set. The request is rejected if another set owns the object. */
  void claim(Resource resource) {
    if (isTransferred(resource)) {
      otherOwner(resource).ifPresent(owner -> takeFrom(owner, resource));
    } else {
      checkNotOwnedByOtherSet(resource);
      if (exists(Member.of(resource)) && !after.containsKey(key(resource))) {
        adopted.add(resource.kind().displayName() + " " + resource.meta().name());
      }
    }
    processed.add(key(resource));
    after.put(key(resource), Member.of(resource));
  }

  /**
   * Sets the fields of an object that this apply set owns, replacing any previously owned fields.
   */
  void claimFields(Resource resource, Collection<String> fields) {
    processed.add(key(resource));
    if (fields.isEmpty()) {
      after.remove(key(resource));
    } else {
      after.put(
          key(resource),
          new Member(resource.kind(), resource.id(), fields.stream().sorted().toList(), false));
    }
  }

  private void takeFrom(ApplySet owner, Resource resource) {
    tx.requireUnchanged(owner);
    ApplySet set = shrunk.getOrDefault(owner.id(), owner);
    shrunk.put(
        set.id(),
        set.withMembers(
            set.members().stream().filter(it -> !key(it).equals(key(resource))).toList()));
  }

  /** Returns whether the object moves to or from another set. */
  boolean isTransferred(Resource resource) {
    return transferred.contains(ObjectName.of(resource));
  }

  /** Returns the name of the set. */
  String name() {
    return name;
  }

  /** Returns whether this request has already processed the object. */
  boolean isProcessed(Resource resource) {
    return processed.contains(key(resource));
  }

  /** Returns the name of the other apply set that owns a field, if there is one. */
  Optional<String> ownerOf(Resource resource, String field) {
    return others.stream()
        .filter(set ->
            set.member(resource.kind(), resource.id())
                .filter(member -> member.fields().contains(field))
                .isPresent())
        .map(set -> set.meta().name())
        .findFirst();
  }

  /** Returns the fields of an object that the set owned before this request. */
  List<String> fieldsOf(Resource resource) {
    return before
        .flatMap(set -> set.member(resource.kind(), resource.id()))
        .map(Member::fields)
        .orElse(List.of());
  }

  /** Returns the existing members of the apply set that are not included in this request. */
  List<Member> unmentioned() {
    return after.values().stream()
        .filter(member -> !member.pendingDeletion() && !processed.contains(key(member)))
        .toList();
  }

  /** Returns the members before this request. */
  List<Member> previous() {
    return before.map(ApplySet::members).orElse(List.of());
  }

  /** Records where each member comes from. */
  void recordOrigins(PruneScope scope) {
    long characters =
        after.values().stream()
            .flatMap(member -> scope.originOf(member).stream())
            .mapToLong(origin -> origin.location().length())
            .sum();
    after.replaceAll((_, member) ->
        member.withOrigin(
            scope.originOf(member).filter(_ -> characters <= MAX_ORIGIN_CHARACTERS).orElse(null)));
  }

  /** Returns whether the request changes the members, apart from their origins. */
  boolean hasChanged() {
    return !shrunk.isEmpty() || !withoutOrigins(previous()).equals(withoutOrigins(after.values()));
  }

  private static List<Member> withoutOrigins(Collection<Member> members) {
    return members.stream().map(member -> member.withOrigin(null)).toList();
  }

  /** Reports the members that are not pruned, although they might belong to the request's files. */
  void warnAboutUnpruned(List<Member> kept) {
    String names =
        kept.stream()
            .flatMap(member -> state.resource(member.kind(), member.object()).stream())
            .map(resource -> resource.kind().displayName() + " " + resource.meta().name())
            .sorted()
            .collect(Collectors.joining(", "));
    if (!names.isEmpty()) {
      String warning =
          "pruning keeps %s, which may have been applied from other files; to delete such an object, run 'skep delete STACK', or 'skep get KIND NAME -o yaml | skep delete --set %s -f -'"
              .formatted(Strings.truncate(names, MAX_NAMES_LENGTH), name);
      tx.warn(new AdmissionWarning(ChangeRisk.NO_EFFECT, warning, false));
    }
  }

  /**
   * Requires confirmation if pruning removes all of the source's stacks, or all of its members.
   * This usually means that the request has the wrong files or the wrong set.
   *
   * @param foreign the members that came from other sources
   */
  void warnIfNothingRemains(List<Resource> pruned, List<Member> foreign) {
    Set<Key> ignored = foreign.stream().map(ApplySetMembers::key).collect(Collectors.toSet());
    List<Resource> current =
        before.stream()
            .flatMap(set -> set.members().stream())
            .filter(member -> !member.pendingDeletion() && !ignored.contains(key(member)))
            .flatMap(member -> state.resource(member.kind(), member.object()).stream())
            .filter(resource -> !(resource instanceof Stack stack && stack.isRemoving()))
            .toList();
    List<Resource> stacks = current.stream().filter(Stack.class::isInstance).toList();
    List<Resource> essential = stacks.isEmpty() ? current : stacks;
    Set<Id> prunedIds = pruned.stream().map(Resource::id).collect(Collectors.toSet());
    if (!essential.isEmpty()
        && essential.stream().map(Resource::id).allMatch(prunedIds::contains)) {
      String names =
          essential.stream()
              .map(resource -> resource.meta().name())
              .sorted()
              .collect(Collectors.joining(", "));
      String removal =
          "would remove every %s of set %s (%s)"
              .formatted(
                  stacks.isEmpty() ? "object" : "stack",
                  name,
                  Strings.truncate(names, MAX_NAMES_LENGTH));
      // A Git source has no command-line flags to check.
      String warning =
          GitSource.isSourceActor(tx.request().requester())
              ? "pruning " + removal
              : "--prune " + removal + "; check the files, -R and --set";
      tx.warn(new AdmissionWarning(ChangeRisk.OBJECTS_REMOVED, warning, true));
    }
  }

  /** Reports the existing objects that join the set, which a diff would otherwise not show. */
  void warnAboutAdoptions() {
    if (!adopted.isEmpty()) {
      String warning =
          "set %s adopts %s; pruning the set removes these objects once its files no longer define them"
              .formatted(name, Strings.truncate(String.join(", ", adopted), MAX_NAMES_LENGTH));
      tx.warn(new AdmissionWarning(ChangeRisk.OBJECTS_ADOPTED, warning, false));
    }
  }

  /** Removes an object from the set. */
  void drop(Resource resource) {
    processed.add(key(resource));
    after.remove(key(resource));
  }

  /** Marks a member for deletion as soon as it is no longer in use. */
  void markForDeletion(Resource resource) {
    processed.add(key(resource));
    after.put(key(resource), Member.of(resource).withPendingDeletion(true));
  }

  /** Rejects the request if the set would have too many members. */
  void checkSize() {
    if (after.size() > ApplySet.MAX_MEMBERS) {
      throw Rejection.invalid(
          ("set %s would have %s objects, but the limit is %s; split the manifests and apply each"
                  + " part with a different --set name")
              .formatted(name, after.size(), ApplySet.MAX_MEMBERS));
    }
  }

  /** Returns whether another set owns the object, in which case this set must not delete it. */
  boolean isOwnedByOtherSet(Resource resource) {
    return otherOwner(resource).isPresent();
  }

  /**
   * Rewrites newly claimed objects even if they are unchanged. If two sets claim the same object
   * concurrently, this causes a write conflict, and the later request is retried against the new
   * state.
   */
  private void touchNewMembers() {
    Set<Key> written = tx.written().map(ApplySetMembers::key).collect(Collectors.toSet());
    for (Member member : after.values()) {
      if (!member.pendingDeletion() && isNew(member) && !written.contains(key(member))) {
        state
            .resource(member.kind(), member.object())
            .ifPresent(resource -> {
              tx.requireUnchanged(resource);
              tx.mutate(new Mutation.Put(resource));
            });
      }
    }
  }

  private boolean isNew(Member member) {
    return before
        .flatMap(set -> set.member(member.kind(), member.object()))
        .filter(known -> !known.pendingDeletion() && known.fields().containsAll(member.fields()))
        .isEmpty();
  }

  /** Writes the apply set if its members changed. */
  Optional<ApplySet> write() {
    touchNewMembers();
    for (ApplySet other : shrunk.values()) {
      tx.mutate(
          other.members().isEmpty()
              ? new Mutation.Delete(Kind.SET, other.id())
              : new Mutation.Put(other));
    }
    List<Member> members = new ArrayList<>(after.values());
    if (before.isEmpty()) {
      if (members.isEmpty()) {
        return Optional.empty();
      }
      ApplySet created = new ApplySet(tx.newMetadata(Kind.SET, name, Map.of()), members);
      tx.mutate(new Mutation.Put(created));
      return Optional.of(created);
    }
    ApplySet set = before.get().withMembers(members);
    if (members.isEmpty()) {
      tx.requireUnchanged(before.get());
      tx.mutate(new Mutation.Delete(Kind.SET, set.id()));
    } else if (!set.equals(before.get())) {
      tx.requireUnchanged(before.get());
      tx.mutate(new Mutation.Put(set));
    }
    return Optional.of(set);
  }
}
