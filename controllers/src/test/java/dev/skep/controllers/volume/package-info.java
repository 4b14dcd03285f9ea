@NullMarked
package dev.skep.controllers.volume;

import org.jspecify.annotations.NullMarked;
