@NullMarked
package dev.skep.server.cluster.dispatcher;

import org.jspecify.annotations.NullMarked;
