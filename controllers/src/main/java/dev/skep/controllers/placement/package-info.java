/**
 * The placement rules, which the scheduler and other controllers share. Filters determine the nodes
 * on which a task can run, and the spread strategy selects the best one. The filters, their order,
 * the ranking and the messages follow Docker Swarm (docs/internals/swarm-semantics.md#scheduling).
 * skep adds ranking criteria; see {@link dev.skep.controllers.placement.CandidateNode#compareTo}.
 *
 * <p>{@code PlacementModel} answers for the scheduler and for all planners. {@code TaskLayout}
 * holds the locations of tasks, and {@code PlacementTerms} turns them and a spec's rules into
 * filters and scores. {@code JointPlacement} and {@code RuleViolations} use the model to look
 * ahead.
 *
 * <p>Each plan covers the whole cluster, so every assignment takes the earlier ones into account.
 * Tasks of the same service revision are scheduled as a group: each node is checked once per group,
 * and again only after it receives a task. The cost is therefore proportional to the sum of nodes
 * and tasks instead of their product. Every unschedulable task gets a wait reason that lists how
 * many nodes were excluded for each cause.
 */
@NullMarked
package dev.skep.controllers.placement;

import org.jspecify.annotations.NullMarked;
