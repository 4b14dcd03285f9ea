/**
 * Server-sent event streams: their encoding, and the feed for clients that keep a local copy of the
 * cluster's objects.
 *
 * <p>For each client, the server keeps only a position in the commit history and at most one
 * in-flight message, so a slow client neither accumulates memory nor delays other clients. A
 * message that is sent to several clients is encoded only once.
 */
@NullMarked
package dev.skep.server.ops.watch;

import org.jspecify.annotations.NullMarked;
