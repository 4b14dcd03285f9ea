/** The background task that compares the error rates of the new and old tasks of an update. */
@NullMarked
package dev.skep.server.leader.rollout;

import org.jspecify.annotations.NullMarked;
