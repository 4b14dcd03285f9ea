/** Runs the system service that serves the cluster's HTTP routes, and detects routes that fail. */
@NullMarked
package dev.skep.controllers.ingress;

import org.jspecify.annotations.NullMarked;
