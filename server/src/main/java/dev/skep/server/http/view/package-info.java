/**
 * Pure functions that convert resources in the cluster state to the API records in {@code
 * dev.skep.api.http}.
 */
@NullMarked
package dev.skep.server.http.view;

import org.jspecify.annotations.NullMarked;
