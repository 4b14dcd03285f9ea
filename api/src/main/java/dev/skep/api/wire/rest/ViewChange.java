package dev.skep.api.wire.rest;

import dev.skep.api.wire.json.Tree;

/**
 * An incremental update to an object, which lets a client keep its copy current without fetching
 * the object again.
 *
 * @param op {@code created}, {@code updated}, or {@code deleted}
 * @param kind {@code node}, {@code service}, {@code stack}, or {@code task}
 * @param id the object's ID
 * @param fields the view's fields: all fields for a created object, the changed fields for an
 *     updated object, and none for a deleted object
 */
public record ViewChange(String op, String kind, String id, Tree fields) {}
