/**
 * Basic value types used by the model, such as addresses, names, states, and container IDs. They do
 * not depend on any resource type.
 */
@NullMarked
package dev.skep.api.value;

import org.jspecify.annotations.NullMarked;
