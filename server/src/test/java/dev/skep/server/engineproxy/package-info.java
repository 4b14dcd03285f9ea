@NullMarked
package dev.skep.server.engineproxy;

import org.jspecify.annotations.NullMarked;
