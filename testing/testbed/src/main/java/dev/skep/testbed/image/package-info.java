/**
 * Builds container images locally from a base layer with a static BusyBox and a few scripts,
 * optional extra layers and a configuration. Builds are reproducible: the same layers always
 * produce the same bytes, and therefore the same image ID and digest.
 */
@NullMarked
package dev.skep.testbed.image;

import org.jspecify.annotations.NullMarked;
