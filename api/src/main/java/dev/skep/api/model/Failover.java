package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import java.time.Instant;

/**
 * The part of a {@link Volume.Move} that promotes a standby copy instead of copying the data. The
 * move is {@code STOPPING} until the copies are promoted, and can be canceled without any effect
 * until then. It is {@code SWITCHING} while they are marked as complete.
 *
 * @param capture the round to promote. A newer one replaces it if all volumes have that.
 * @param capturedAt the {@link Standby.Round#capturedAt} of the announced round. The times that a
 *     copy has recorded never replace it, because a rewind of the cluster's time does not correct
 *     them. The exception is the earlier time of an older round that a user has accepted.
 * @param automatic whether skep started the failover without a command
 * @param forced whether a user has accepted that a task on the primary may still be running
 * @param fenced whether the tasks on the primary can no longer write, except those that the user
 *     has accepted
 * @param anyRound whether a user has accepted a copy that was changed, or that has an older round
 */
@Withers
public record Failover(
    Id capture,
    Instant capturedAt,
    boolean automatic,
    boolean forced,
    boolean fenced,
    @SinceLevel(2) boolean anyRound)
    implements FailoverBuilder.With {}
