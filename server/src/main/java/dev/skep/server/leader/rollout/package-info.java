/** The background tasks that judge updates and routes by the responses that the proxies count. */
@NullMarked
package dev.skep.server.leader.rollout;

import org.jspecify.annotations.NullMarked;
