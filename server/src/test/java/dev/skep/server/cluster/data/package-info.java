@NullMarked
package dev.skep.server.cluster.data;

import org.jspecify.annotations.NullMarked;
