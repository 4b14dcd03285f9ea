package dev.skep.manifests.validate;

import static dev.skep.manifests.validate.ValueSchema.composeSpec;
import static dev.skep.manifests.validate.ValueSchema.listOf;
import static dev.skep.manifests.validate.ValueSchema.mapOf;
import static dev.skep.manifests.validate.ValueSchema.oneOf;
import static dev.skep.manifests.validate.ValueSchema.openMapOf;
import static dev.skep.manifests.validate.ValueSchema.setOf;
import static dev.skep.manifests.validate.ValueSchema.text;
import static dev.skep.manifests.validate.ValueSchema.textNumberOrNull;
import static dev.skep.manifests.validate.ValueSchema.textOrNumber;

import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.manifests.validate.ValueSchema.ScalarSchema;
import java.util.EnumSet;
import java.util.regex.Pattern;

/**
 * Schemas that several parts of a Compose file use. They are separate from {@link ComposeSchema} to
 * avoid a class initialization cycle.
 */
final class SharedSchemas {
  /** Matches valid keys for services, networks, volumes, secrets and configs. */
  static final Pattern NAME = Pattern.compile("[a-zA-Z0-9._-]+");

  /** A string or a list of strings. */
  static final ValueSchema STRING_OR_LIST = oneOf(text(), setOf(text()));

  /** A command, as either a single string or a list of arguments. */
  static final ValueSchema COMMAND = oneOf(text(), listOf(text()));

  /** Key-value pairs, written as {@code KEY: value} or {@code - KEY=value}. */
  static final ValueSchema PAIRS =
      oneOf(
          mapOf(
              oneOf(
                  textNumberOrNull(),
                  composeSpec(new ScalarSchema(EnumSet.of(Type.BOOLEAN), Format.AS_TEXT)))),
          setOf(text()));

  /** Driver options. */
  static final ValueSchema OPTIONS = openMapOf(textOrNumber(Format.AS_TEXT));

  private SharedSchemas() {}
}
