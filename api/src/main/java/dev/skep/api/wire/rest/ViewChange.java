package dev.skep.api.wire.rest;

import dev.skep.api.wire.json.Tree;

/**
 * An incremental update to an object, which lets a client keep its copy current without fetching
 * the object again.
 *
 * @param op the operation. Allowed values: {@code created}, {@code updated}, or {@code deleted}.
 * @param kind the object's kind. Allowed values: {@code node}, {@code service}, {@code stack}, or
 *     {@code task}.
 * @param id the object's ID
 * @param fields the fields of the object's view ({@code NodeView}, {@code ServiceView}, {@code
 *     StackView}, or {@code TaskView}): all fields for a created object, the changed fields for an
 *     updated object, and none for a deleted object. The {@code health} of an object and the task
 *     counts of a service are sent whenever they may have changed. Other counts are only as recent
 *     as the last change to this object.
 */
public record ViewChange(String op, String kind, String id, Tree fields) {}
