@NullMarked
package dev.skep.server.leader.identity;

import org.jspecify.annotations.NullMarked;
