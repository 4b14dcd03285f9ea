@NullMarked
package dev.skep.server.node.enrollment;

import org.jspecify.annotations.NullMarked;
