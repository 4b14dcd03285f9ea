@NullMarked
package dev.skep.server.ops;

import org.jspecify.annotations.NullMarked;
