/** Checks image tags in their registries, and updates the services that follow them. */
@NullMarked
package dev.skep.server.leader.tag;

import org.jspecify.annotations.NullMarked;
