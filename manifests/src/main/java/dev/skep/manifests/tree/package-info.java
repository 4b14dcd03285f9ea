/**
 * Types shared by the stages that read a manifest: typed access to the values in the tree, the
 * collector for errors and warnings, and the parse mode.
 */
@NullMarked
package dev.skep.manifests.tree;

import org.jspecify.annotations.NullMarked;
