/**
 * The desired state that users submit, before admission. The {@code manifests} module parses files
 * into these records, and admission in the {@code controllers} module turns them into transactions.
 */
@NullMarked
package dev.skep.api.intent;

import org.jspecify.annotations.NullMarked;
