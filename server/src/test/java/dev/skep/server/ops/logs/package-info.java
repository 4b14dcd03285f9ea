@NullMarked
package dev.skep.server.ops.logs;

import org.jspecify.annotations.NullMarked;
