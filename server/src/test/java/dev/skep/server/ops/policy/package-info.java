/** Tests for JSON Schema validation in policies, including malicious schemas. */
@NullMarked
package dev.skep.server.ops.policy;

import org.jspecify.annotations.NullMarked;
