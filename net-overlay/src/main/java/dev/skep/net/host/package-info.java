/**
 * Examines the host's own network for floating addresses: which interface can carry one, and
 * whether another machine uses it. This package changes nothing on the host.
 */
@NullMarked
package dev.skep.net.host;

import org.jspecify.annotations.NullMarked;
