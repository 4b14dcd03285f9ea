/**
 * End-to-end tests of whole clusters. Real daemons run on test bed hosts, each with a real Docker
 * Engine, and are driven through the real CLI.
 */
@NullMarked
package dev.skep.server.e2e;

import org.jspecify.annotations.NullMarked;
