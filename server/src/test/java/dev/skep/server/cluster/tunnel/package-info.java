@NullMarked
package dev.skep.server.cluster.tunnel;

import org.jspecify.annotations.NullMarked;
