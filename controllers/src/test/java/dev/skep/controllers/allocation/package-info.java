/**
 * Tests for allocating addresses, VNIs and ports according to Swarm's rules, and for reporting
 * exhausted pools.
 */
@NullMarked
package dev.skep.controllers.allocation;

import org.jspecify.annotations.NullMarked;
