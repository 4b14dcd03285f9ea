/**
 * Types shared by all admission operations: the request, the transaction builder, the reported
 * changes, rejections, and the lookup of objects by name or ID.
 */
@NullMarked
package dev.skep.admission.decision;

import org.jspecify.annotations.NullMarked;
