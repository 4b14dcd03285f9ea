@NullMarked
package dev.skep.server.ops.containers;

import org.jspecify.annotations.NullMarked;
