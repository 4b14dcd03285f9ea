/**
 * Interpolates variables into manifests and parses env files, whose values can reference other
 * variables.
 *
 * <p>The syntax, including its edge cases, matches the observed behavior of Docker CLI 28.2: {@code
 * $NAME}, {@code ${NAME}}, {@code :-} and {@code -} for a default value, {@code :?} and {@code ?}
 * for a required variable with an error message, and {@code $$} for a literal dollar sign. Except
 * in strict mode, the additions of the Compose Specification are also supported: alternative
 * values, nested variables, and a dollar sign that does not start a variable.
 *
 * <p>Keys, the version and extension fields are not interpolated. An interpolated value is
 * converted to a number or a boolean where Compose expects one, even though it was written as a
 * string.
 */
@NullMarked
package dev.skep.manifests.interpolate;

import org.jspecify.annotations.NullMarked;
