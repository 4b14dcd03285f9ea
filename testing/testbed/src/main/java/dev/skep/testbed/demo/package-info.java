/**
 * A step-by-step demo that deploys a stack to a three-node cluster on one machine, kills a node,
 * and shows the recovery. It uses only the {@code skep} and {@code skepd} commands, as a user
 * would.
 */
@NullMarked
package dev.skep.testbed.demo;

import org.jspecify.annotations.NullMarked;
