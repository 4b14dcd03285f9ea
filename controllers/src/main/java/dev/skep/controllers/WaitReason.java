package dev.skep.controllers;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.value.Kind;
import java.util.Optional;

/**
 * The reason why an object is not making progress. The driver writes it only if it differs from the
 * stored reason. At any time, exactly one controller is responsible for the wait reason of an
 * object.
 *
 * @param kind the object's kind
 * @param object the object's ID
 * @param reason the new reason, or empty to clear it
 */
public record WaitReason(Kind kind, Id object, Optional<Reason> reason) {}
