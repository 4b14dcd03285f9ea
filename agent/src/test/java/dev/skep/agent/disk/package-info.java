@NullMarked
package dev.skep.agent.disk;

import org.jspecify.annotations.NullMarked;
