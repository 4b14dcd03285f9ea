/**
 * The chaos test, which runs all features of a built distribution together under overlapping
 * faults. See docs/internals/chaos-test.md.
 *
 * <p>A {@link dev.skep.server.e2e.chaos.Schedule} derives faults and operator actions from a seed.
 * Clients record what they observe in a {@link dev.skep.server.e2e.chaos.History}, and each {@link
 * dev.skep.server.e2e.chaos.Check} is a pure function of that history. The package uses no product
 * classes, so it can test any build.
 */
@NullMarked
package dev.skep.server.e2e.chaos;

import org.jspecify.annotations.NullMarked;
