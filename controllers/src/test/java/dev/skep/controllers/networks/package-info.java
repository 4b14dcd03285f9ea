/** Tests for computing the network configuration of each node. */
@NullMarked
package dev.skep.controllers.networks;

import org.jspecify.annotations.NullMarked;
