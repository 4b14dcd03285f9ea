/**
 * Request and response bodies of the native HTTP API, as specified in {@code skep.yaml}.
 *
 * <p>Every type is a record whose components are strings, numbers, booleans, instants, other such
 * records, or lists and maps of these, so a client can read them without a data binding library.
 * Data in Docker's API format is held in a {@link dev.skep.api.wire.json.Tree}. States, roles, and
 * modes are lowercase strings. A missing list or map is treated as empty. Fields may be added but
 * are never removed, and readers ignore unknown fields.
 */
@NullMarked
package dev.skep.api.wire.rest;

import org.jspecify.annotations.NullMarked;
