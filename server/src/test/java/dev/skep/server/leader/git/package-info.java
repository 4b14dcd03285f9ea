/** Tests how Git sources read their repositories. */
@NullMarked
package dev.skep.server.leader.git;

import org.jspecify.annotations.NullMarked;
