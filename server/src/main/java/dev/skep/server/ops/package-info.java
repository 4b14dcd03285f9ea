/**
 * The use cases behind all APIs. {@link dev.skep.server.ops.Operations} is the entry point.
 *
 * <p>Every use case runs on behalf of a {@link dev.skep.server.ops.access.Principal}, and reaches
 * the node or the cluster only through {@link dev.skep.server.ops.access.Authorizer}. A use case
 * may throw or return a failed stage; {@link dev.skep.server.ops.access.OperationException}
 * classifies the failure in both cases. This package does not serve HTTP.
 */
@NullMarked
package dev.skep.server.ops;

import org.jspecify.annotations.NullMarked;
