@NullMarked
package dev.skep.server.cluster.dispatcher.client;

import org.jspecify.annotations.NullMarked;
