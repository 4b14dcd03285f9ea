@NullMarked
package dev.skep.server.ops.volumes;

import org.jspecify.annotations.NullMarked;
