@NullMarked
package dev.skep.server.ops.access;

import org.jspecify.annotations.NullMarked;
