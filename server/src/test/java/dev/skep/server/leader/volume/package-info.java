@NullMarked
package dev.skep.server.leader.volume;

import org.jspecify.annotations.NullMarked;
