package dev.skep.api.wire.rest;

import dev.skep.api.model.Access;

/**
 * The identity under which the daemon handles a client's requests.
 *
 * @param name the name that events and the audit log record
 * @param access the client's rights
 */
public record IdentityView(String name, Access access) {}
