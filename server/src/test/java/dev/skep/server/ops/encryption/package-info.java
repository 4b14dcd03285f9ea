@NullMarked
package dev.skep.server.ops.encryption;

import org.jspecify.annotations.NullMarked;
