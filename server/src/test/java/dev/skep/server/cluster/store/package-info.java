@NullMarked
package dev.skep.server.cluster.store;

import org.jspecify.annotations.NullMarked;
