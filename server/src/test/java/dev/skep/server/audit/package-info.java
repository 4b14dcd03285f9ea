/** Tests of the audit log's storage and rules. */
@NullMarked
package dev.skep.server.audit;

import org.jspecify.annotations.NullMarked;
