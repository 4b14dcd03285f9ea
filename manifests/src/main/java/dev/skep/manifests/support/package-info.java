/**
 * The last pipeline stage, which checks a manifest against the features that the cluster supports.
 *
 * <p>No setting is dropped silently. A feature that the cluster does not support yet is rejected
 * with its position and a workaround. A key that cannot apply to any stack produces a warning, as
 * in the Docker CLI. To enable a new feature, remove its check from {@link
 * dev.skep.manifests.support.UnsupportedFeatures}; no other stage has to change.
 */
@NullMarked
package dev.skep.manifests.support;

import org.jspecify.annotations.NullMarked;
