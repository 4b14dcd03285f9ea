@NullMarked
package dev.skep.server.cluster.membership.manager;

import org.jspecify.annotations.NullMarked;
