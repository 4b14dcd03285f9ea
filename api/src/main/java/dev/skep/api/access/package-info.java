/**
 * The limits of a deployer (docs/guides/access-control.md), and the endpoints that are reserved.
 * Admission applies them to requests, and controllers apply them to the automatic actions that a
 * deployer can cause.
 */
@NullMarked
package dev.skep.api.access;

import org.jspecify.annotations.NullMarked;
