/** The use cases for the cluster itself: its nodes, its certificate authority, and autolock. */
@NullMarked
package dev.skep.server.ops.membership;

import org.jspecify.annotations.NullMarked;
