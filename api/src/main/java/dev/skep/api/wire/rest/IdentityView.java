package dev.skep.api.wire.rest;

import dev.skep.api.model.Access;
import org.jspecify.annotations.Nullable;

/**
 * The identity under which the daemon handles a client's requests.
 *
 * @param name the name that events and the audit log record
 * @param access the client's rights: {@code role} ({@code VIEWER}, {@code DEPLOYER} or {@code
 *     ADMIN}), the patterns of the {@code stacks} that a deployer manages, its {@code grants}, such
 *     as {@code BIND_MOUNTS}, the {@code domains} to which its routes are limited, and its {@code
 *     quota} if one is set
 * @param session the origin of the client's session, or null if it has not signed in with a
 *     provider
 */
public record IdentityView(String name, Access access, @Nullable SessionView session) {}
