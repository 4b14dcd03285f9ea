package dev.skep.controllers;

import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The changes that a controller computed for one key. A plan is committed atomically, and the
 * driver can combine several plans into one transaction.
 *
 * @param preconditions the conditions that must hold at commit time; most plans need none, because
 *     desired-state and assignment mutations have their own checks
 * @param mutations the mutations in order; empty if the state has converged
 * @param requeueAt the time at which to reconcile the key again even without a change; empty to
 *     wait for a change
 * @param waitReasons the wait reasons to set or clear
 */
public record Plan(
    List<Precondition> preconditions,
    List<Mutation> mutations,
    Optional<Instant> requeueAt,
    List<WaitReason> waitReasons) {
  private static final Plan EMPTY = new Plan(List.of(), List.of(), Optional.empty(), List.of());

  public Plan {
    preconditions = List.copyOf(preconditions);
    mutations = List.copyOf(mutations);
    waitReasons = List.copyOf(waitReasons);
  }

  /** Returns the empty plan, for a state that has converged. */
  public static Plan empty() {
    return EMPTY;
  }

  /** Returns a plan with the given mutations, no preconditions and no requeue time. */
  public static Plan of(List<Mutation> mutations) {
    return mutations.isEmpty()
        ? EMPTY
        : new Plan(List.of(), mutations, Optional.empty(), List.of());
  }

  /** Returns a plan with the given preconditions and mutations, and no requeue time. */
  public static Plan of(List<Precondition> preconditions, List<Mutation> mutations) {
    return new Plan(preconditions, mutations, Optional.empty(), List.of());
  }

  /** Returns a plan that changes nothing and requeues the key at the given time. */
  public static Plan requeueAt(Instant time) {
    return new Plan(List.of(), List.of(), Optional.of(time), List.of());
  }

  /** Returns a copy with the given requeue time. */
  public Plan withRequeueAt(Optional<Instant> time) {
    return new Plan(preconditions, mutations, time, waitReasons);
  }

  /** Returns a copy with an additional wait reason. */
  public Plan withWaitReason(WaitReason waitReason) {
    List<WaitReason> all = new ArrayList<>(waitReasons);
    all.add(waitReason);
    return new Plan(preconditions, mutations, requeueAt, all);
  }
}
