package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of a volume's standby. The volumes that tasks need on one node are captured in the same
 * pause, and their standbys change in the same commit.
 *
 * @param target the copy that receives the next round, or null while no node is suitable
 * @param latest the latest round that is complete and on disk for all of those volumes, or null. It
 *     is on another node than the target while a new target receives its first round.
 * @param problem why the latest attempt did not complete a round, what the next one waits for, or
 *     null
 * @param skippedRounds the number of rounds that have been skipped or have failed
 * @param previousNodes the nodes on which a switchover left the volume's previous copy, which a
 *     standby copy may therefore replace
 * @param retained the rounds of data that the volume no longer has, at most one for each node. They
 *     cannot be promoted. The leader turns each into an ordinary volume with another name.
 * @param inherited the data that the latest switchover left on the former primary, or null. It
 *     exists only without a latest round, which it becomes once that node has turned its volume
 *     into a standby copy.
 */
@Withers
public record Standby(
    @Nullable Copy target,
    @Nullable Round latest,
    @Nullable Reason problem,
    long skippedRounds,
    List<Id> previousNodes,
    List<Round> retained,
    @Nullable Round inherited)
    implements StandbyBuilder.With {
  /** A standby that has no node yet. */
  public static final Standby NONE = new Standby(null, null, null, 0);

  public Standby {
    previousNodes = Immutable.list(previousNodes);
    retained = Immutable.list(retained);
  }

  /** Creates a standby without previous copies and other rounds. */
  public Standby(
      @Nullable Copy target, @Nullable Round latest, @Nullable Reason problem, long skippedRounds) {
    this(target, latest, problem, skippedRounds, List.of(), List.of(), null);
  }

  /**
   * An incomplete volume with the original's name on another node.
   *
   * @param hostname the node's hostname when it was chosen
   * @param id the copy ID with which the volume is created
   */
  public record Copy(Id node, String hostname, String id) {
    public Copy {
      hostname = Immutable.string(hostname);
      id = Immutable.string(id);
    }
  }

  /**
   * A crash-consistent state of the volumes that a copy holds.
   *
   * @param capture the ID of the capture that was sent
   * @param capturedAt a time on the leader's clock. The state has every write that the service had
   *     acknowledged before it. It advances without a new capture while the volumes are unchanged.
   * @param pause how long the writers were frozen for the capture
   * @param bytes the disk usage of this volume's files
   */
  @Withers
  public record Round(Copy copy, Id capture, Instant capturedAt, Duration pause, long bytes)
      implements StandbyRoundBuilder.With {}

  /** Returns the distinct copies that the standby needs, which nothing else may delete. */
  public Stream<Copy> copies() {
    Stream<Round> all = Stream.concat(rounds(), Stream.ofNullable(inherited));
    return Stream.concat(Stream.ofNullable(target), all.map(Round::copy)).distinct();
  }

  /** Returns a standby in which a function has replaced each copy. */
  public Standby mapCopies(UnaryOperator<Copy> mapper) {
    UnaryOperator<Round> inRound = round -> round.withCopy(mapper.apply(round.copy()));
    return withTarget(target == null ? null : mapper.apply(target))
        .withLatest(latest == null ? null : inRound.apply(latest))
        .withRetained(retained.stream().map(inRound).toList())
        .withInherited(inherited == null ? null : inRound.apply(inherited));
  }

  /** Returns the problem, unless it is only a wait for other rounds. */
  public Optional<Reason> failure() {
    return Optional.ofNullable(problem).filter(it -> !it.is(ReasonCode.STANDBY_QUEUED));
  }

  /** Returns the latest round, or the inherited one that is about to become the latest. */
  public Optional<Round> current() {
    return Optional.ofNullable(latest).or(() -> Optional.ofNullable(inherited));
  }

  /** Returns the latest round, if there is one, followed by the retained rounds. */
  public Stream<Round> rounds() {
    return Stream.concat(Stream.ofNullable(latest), retained.stream());
  }

  /** Returns the standby without its copy on a node. A retained round stays. */
  public Standby without(Id node) {
    return new Standby(
        target == null || target.node().equals(node) ? null : target,
        latest == null || latest.copy().node().equals(node) ? null : latest,
        problem,
        skippedRounds,
        previousNodes.stream().filter(id -> !id.equals(node)).toList(),
        retained,
        inherited == null || inherited.copy().node().equals(node) ? null : inherited);
  }

  /**
   * Returns the standby of a volume that continues with other data. It has only retained rounds,
   * which include the latest one. Returns null if there are none.
   */
  public @Nullable Standby retired() {
    List<Round> all = rounds().toList();
    return all.isEmpty() ? null : NONE.withRetained(all);
  }
}
