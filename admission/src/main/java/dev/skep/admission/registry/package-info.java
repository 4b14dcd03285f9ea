/**
 * Admission rules for registry credentials. Credentials either belong to the service they were
 * submitted with or apply to a whole registry. {@link dev.skep.api.value.RegistryLogin#select}
 * determines which credentials are used.
 */
@NullMarked
package dev.skep.admission.registry;

import org.jspecify.annotations.NullMarked;
