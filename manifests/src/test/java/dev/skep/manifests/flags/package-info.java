/**
 * Tests of the service flags: coverage of the Docker CLI's flags, their effect on the service, and
 * invalid values.
 */
@NullMarked
package dev.skep.manifests.flags;

import org.jspecify.annotations.NullMarked;
