/**
 * Pure functions that convert resources in the cluster state to the API records in {@code
 * dev.skep.api.wire.rest}.
 */
@NullMarked
package dev.skep.server.ops.view;

import org.jspecify.annotations.NullMarked;
