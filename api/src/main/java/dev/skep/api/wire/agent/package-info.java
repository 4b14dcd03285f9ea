/**
 * The session protocol between a node's agent and the leader, which runs over one long-lived
 * connection. The agent opens the connection, and a manager that is not the leader responds with a
 * redirect.
 *
 * <p>Assignments are sent as a full set followed by consecutively numbered incremental updates.
 * Status reports are resent until they are acknowledged, so a lost message causes no data loss.
 * Network state is sent as line-based diffs against the state previously sent in the session. This
 * is the only protocol that carries decrypted secrets, and it is protected by mutual TLS.
 */
@NullMarked
package dev.skep.api.wire.agent;

import org.jspecify.annotations.NullMarked;
