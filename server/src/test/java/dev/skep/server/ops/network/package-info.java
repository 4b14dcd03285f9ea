@NullMarked
package dev.skep.server.ops.network;

import org.jspecify.annotations.NullMarked;
