/**
 * Provides crash-safe files and validates the Raft log before it is opened.
 *
 * <p>Record updates are atomic: after a crash, a record has either its old or its new value.
 * Written data is durable when a method returns. Data that may have been acknowledged is never
 * deleted. Instead, startup fails with a message that explains how to recover.
 *
 * <p>The classes in this package are not thread-safe.
 */
@org.jspecify.annotations.NullMarked
package dev.skep.store.atomix.log;
