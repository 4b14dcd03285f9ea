@NullMarked
package dev.skep.agent.images;

import org.jspecify.annotations.NullMarked;
