@NullMarked
package dev.skep.server.cluster.membership;

import org.jspecify.annotations.NullMarked;
