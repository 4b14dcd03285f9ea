@NullMarked
package dev.skep.server.cluster.membership.enrollment;

import org.jspecify.annotations.NullMarked;
