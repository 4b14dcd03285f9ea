/** Tests for the mutual TLS transport between managers. */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix.transport;
