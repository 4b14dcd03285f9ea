/**
 * Secondary indexes of the cluster state. They are kept in sync with the resources and can be
 * rebuilt from them.
 */
@NullMarked
package dev.skep.api.state.index;

import org.jspecify.annotations.NullMarked;
