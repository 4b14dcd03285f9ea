/**
 * Garbage collection. This is the only package in which controllers delete objects. It deletes:
 *
 * <ul>
 *   <li>terminated tasks beyond the history limit
 *   <li>removed services and stacks, and the objects that they own, after their tasks are deleted
 *   <li>objects that were pruned from a stack's files
 *   <li>unreferenced service revisions, blobs, and versions of secrets and configs
 * </ul>
 *
 * <p>A task that might still be running is never deleted. The newest task of a slot that is in use
 * is also kept, because the restart decision is based on it. No object is deleted while it is
 * referenced; the state machine also enforces this, in case a plan is stale.
 */
@NullMarked
package dev.skep.controllers.gc;

import org.jspecify.annotations.NullMarked;
