/** Tests for the replicated store, including tests that kill manager processes. */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix;
