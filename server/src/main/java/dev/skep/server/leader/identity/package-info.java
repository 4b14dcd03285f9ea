/** Talks to OpenID Connect providers, and renews the sessions of their users. */
@NullMarked
package dev.skep.server.leader.identity;

import org.jspecify.annotations.NullMarked;
