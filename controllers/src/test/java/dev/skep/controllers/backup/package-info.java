@NullMarked
package dev.skep.controllers.backup;

import org.jspecify.annotations.NullMarked;
