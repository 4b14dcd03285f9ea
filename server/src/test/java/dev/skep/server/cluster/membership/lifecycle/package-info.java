@NullMarked
package dev.skep.server.cluster.membership.lifecycle;

import org.jspecify.annotations.NullMarked;
