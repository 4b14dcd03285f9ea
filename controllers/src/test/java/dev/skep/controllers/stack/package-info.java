/** Tests the outcomes of stack revisions. */
@NullMarked
package dev.skep.controllers.stack;

import org.jspecify.annotations.NullMarked;
