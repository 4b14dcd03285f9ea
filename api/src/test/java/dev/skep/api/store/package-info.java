/**
 * Tests for {@link dev.skep.api.store}, and the contract test that other store implementations
 * share.
 */
@NullMarked
package dev.skep.api.store;

import org.jspecify.annotations.NullMarked;
