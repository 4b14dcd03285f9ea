/** Tests for JSON Schema validation in policies, including malicious schemas. */
@NullMarked
package dev.skep.server.cluster.policy;

import org.jspecify.annotations.NullMarked;
