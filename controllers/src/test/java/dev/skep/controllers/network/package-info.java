/** Tests for computing the network configuration of each node. */
@NullMarked
package dev.skep.controllers.network;

import org.jspecify.annotations.NullMarked;
