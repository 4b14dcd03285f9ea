/**
 * Request and response bodies of the native HTTP API.
 *
 * <p>Every type is a record whose components are strings, numbers, booleans, instants, other such
 * records, or lists and maps of these, so a client can read them without a data binding library.
 * Data in Docker's API format is held in a {@link dev.skep.api.wire.json.Tree}. States, roles, and
 * modes are lowercase strings. A missing list or map is treated as empty. Fields may be added but
 * are never removed, and readers ignore unknown fields.
 *
 * <p>{@code OpenApiTest} generates the schemas of {@code skep.yaml} from these records, so write
 * their Javadoc for API clients:
 *
 * <ul>
 *   <li>A record's comment describes its schema, and a {@code @param} tag describes a property.
 *   <li>A link to a record of this package becomes its schema's name, and a link to a constant
 *       becomes its value. Other links, and HTML other than paragraphs, fail the test.
 *   <li>A {@code @Nullable} component can be null.
 *   <li>In a record that a request body can contain, a property is required only if its description
 *       starts with "(required)". In other records, it is required unless it can be null.
 *   <li>The values in code font after "Allowed values:" become an {@code enum}. "Allowed values:
 *       the constants of this record." lists the public string constants with their comments.
 * </ul>
 */
@NullMarked
package dev.skep.api.wire.rest;

import org.jspecify.annotations.NullMarked;
