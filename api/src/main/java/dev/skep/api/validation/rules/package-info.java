/**
 * Validation rules for individual services, networks, secrets, and configs. The rules are shared:
 * admission reports violations in Swarm's wording, and the manifest parser reports them with their
 * location in the file.
 *
 * <p>All rules are pure functions of the model. Checks that depend on other cluster objects belong
 * to admission, and checks that apply only to Compose files belong to the manifest parser.
 */
@NullMarked
package dev.skep.api.validation.rules;

import org.jspecify.annotations.NullMarked;
