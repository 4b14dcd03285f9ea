/** Tests of schema validation and of the published JSON Schemas. */
@NullMarked
package dev.skep.manifests.validate;

import org.jspecify.annotations.NullMarked;
