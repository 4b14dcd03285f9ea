package dev.skep.api.wire.rest;

import dev.skep.api.model.Access;
import org.jspecify.annotations.Nullable;

/**
 * The identity under which the daemon handles a client's requests.
 *
 * @param name the name that events and the audit log record
 * @param access the client's rights
 * @param session the origin of the client's session, or null if it has not signed in with a
 *     provider
 */
public record IdentityView(String name, Access access, @Nullable SessionView session) {}
