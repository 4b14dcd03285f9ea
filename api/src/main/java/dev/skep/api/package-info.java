/**
 * Types shared by all skep modules. This package contains identifiers and immutable byte sequences.
 * Its subpackages contain the resource model, the cluster state, the store interface, the agent
 * session protocol, and the codecs.
 *
 * <p>Apart from {@code util}, this module contains only values and interfaces. It does not depend
 * on threads, sockets, a container engine, or the wall clock.
 */
@NullMarked
package dev.skep.api;

import org.jspecify.annotations.NullMarked;
