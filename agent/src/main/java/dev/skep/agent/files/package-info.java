/**
 * Supplies secret and config files to a task's container, and expands template placeholders in the
 * task spec and in templated files.
 *
 * <p>Invariant: secret data is written only to memory, never to disk.
 */
@NullMarked
package dev.skep.agent.files;

import org.jspecify.annotations.NullMarked;
