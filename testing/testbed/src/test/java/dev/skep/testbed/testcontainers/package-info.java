/**
 * Testcontainers fixtures for tests that need one Docker Engine and no root privileges. Other
 * modules use them through the test JAR, so the test bed itself has no dependencies.
 */
@NullMarked
package dev.skep.testbed.testcontainers;

import org.jspecify.annotations.NullMarked;
