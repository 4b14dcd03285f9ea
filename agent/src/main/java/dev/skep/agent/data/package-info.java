/**
 * Data connections, which carry bulk data between two nodes. A manager authorizes a connection by
 * sending a ticket to each node over a control connection. A node must close the data connection
 * when that control connection ends, so that the manager can cancel and fence the transfer.
 */
@NullMarked
package dev.skep.agent.data;

import org.jspecify.annotations.NullMarked;
