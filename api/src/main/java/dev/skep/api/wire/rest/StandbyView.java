package dev.skep.api.wire.rest;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The standby copy of a volume. The volume is protected only if {@code capturedAt} is set.
 *
 * @param node the hostname of the node that has the latest complete round, or else {@code target}
 * @param target the hostname of the node that receives the next round, or empty if none is chosen
 * @param capturedAt the copy has every write that was acknowledged before this time; null if no
 *     round is complete
 * @param pauseMillis how long the writers were frozen for that round, or null if there is none
 * @param bytes the disk usage of the volume's files in that round, or 0
 * @param skippedRounds the number of rounds that have been skipped or have failed
 * @param problem why the latest attempt did not complete a round, or null
 * @param stale whether the copy is too old, is on a lost node, or cannot be created
 * @param health the condition, which is healthy only with a current copy
 */
public record StandbyView(
    String node,
    String target,
    @Nullable Instant capturedAt,
    @Nullable Long pauseMillis,
    long bytes,
    long skippedRounds,
    @Nullable ReasonView problem,
    boolean stale,
    HealthView health) {}
