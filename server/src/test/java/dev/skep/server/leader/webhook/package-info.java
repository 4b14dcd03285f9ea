@NullMarked
package dev.skep.server.leader.webhook;

import org.jspecify.annotations.NullMarked;
