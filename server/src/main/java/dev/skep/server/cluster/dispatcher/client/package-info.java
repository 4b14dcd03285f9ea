/**
 * The node side of an agent session. It finds the leader, maintains a connection to it, and passes
 * the leader's messages to the agent.
 */
@NullMarked
package dev.skep.server.cluster.dispatcher.client;

import org.jspecify.annotations.NullMarked;
