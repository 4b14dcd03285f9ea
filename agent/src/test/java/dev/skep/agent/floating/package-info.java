@NullMarked
package dev.skep.agent.floating;

import org.jspecify.annotations.NullMarked;
