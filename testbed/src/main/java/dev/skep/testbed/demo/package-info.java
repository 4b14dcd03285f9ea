/**
 * A step-by-step demo that deploys a stack to a three-host cluster on one machine, simulates a host
 * failure, and shows the recovery. It uses only the {@code skep} and {@code skepd} commands, as a
 * user would.
 */
@NullMarked
package dev.skep.testbed.demo;

import org.jspecify.annotations.NullMarked;
