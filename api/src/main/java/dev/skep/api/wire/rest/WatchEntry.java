package dev.skep.api.wire.rest;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One entry in a watch stream.
 *
 * @param revision the revision of the commit that contains the change
 * @param at the commit time
 * @param op {@code created}, {@code updated}, {@code deleted}, {@code waiting}, {@code event}, or
 *     {@code term}
 * @param kind the object's kind
 * @param id the object's ID
 * @param name the object's display name; for a task, {@code service.slot}
 * @param summary a short summary of the change
 * @param reason the reason for the change, or empty if none was recorded
 * @param source the controller or admission operation that caused the change (events only)
 * @param firstAt the time of the first occurrence, or null if there is only one or it is unknown
 * @param count the number of occurrences that this entry represents; 1 unless repeats of an event
 *     were folded, in which case the other fields describe the latest occurrence
 * @param warning whether the entry is an event that reports a problem
 * @param category {@code deployment}, {@code change}, {@code problem}, {@code recovery}, or {@code
 *     routine} (events only)
 * @param actor the user, token or component that caused the change (events only)
 * @param detail the code, arguments and remedies of the wait reason or failure that the entry
 *     reports, or null if it reports neither
 */
public record WatchEntry(
    long revision,
    Instant at,
    String op,
    String kind,
    String id,
    String name,
    String summary,
    String reason,
    String source,
    @Nullable Instant firstAt,
    int count,
    boolean warning,
    String category,
    String actor,
    @Nullable ReasonView detail) {}
