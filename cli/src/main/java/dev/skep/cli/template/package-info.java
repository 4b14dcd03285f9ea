/**
 * Implements Docker-style {@code --format} templates: Go's {@code text/template} language with
 * Docker's additional functions, applied to the values that a command would print as JSON.
 *
 * <p>The entry point is {@link dev.skep.cli.template.GoTemplate}. It parses a template once into
 * {@link dev.skep.cli.template.TemplateNode} objects and then evaluates them for each object.
 * Nested template definitions, {@code break} and {@code continue} are not supported.
 */
@NullMarked
package dev.skep.cli.template;

import org.jspecify.annotations.NullMarked;
