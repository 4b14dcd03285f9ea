/** Tests for global services. Each test checks one of Swarm's rules for this mode. */
@NullMarked
package dev.skep.controllers.global;

import org.jspecify.annotations.NullMarked;
