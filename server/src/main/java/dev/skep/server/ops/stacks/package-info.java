/** The use cases that apply manifests, and change stacks, services, and jobs. */
@NullMarked
package dev.skep.server.ops.stacks;

import org.jspecify.annotations.NullMarked;
