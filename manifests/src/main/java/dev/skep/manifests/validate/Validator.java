package dev.skep.manifests.validate;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.validate.ValueSchema.AnySchema;
import dev.skep.manifests.validate.ValueSchema.EnumSchema;
import dev.skep.manifests.validate.ValueSchema.Key;
import dev.skep.manifests.validate.ValueSchema.ListSchema;
import dev.skep.manifests.validate.ValueSchema.MapSchema;
import dev.skep.manifests.validate.ValueSchema.NullSchema;
import dev.skep.manifests.validate.ValueSchema.ObjectSchema;
import dev.skep.manifests.validate.ValueSchema.OneOf;
import dev.skep.manifests.validate.ValueSchema.ScalarSchema;
import dev.skep.manifests.validate.ValueSchema.Since;
import dev.skep.schemas.Schemas;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Validates a Compose file against its schema and reports every violation. */
public final class Validator {
  private final int version;
  private final Problems problems;

  private Validator(int version, Problems problems) {
    this.version = version;
    this.problems = problems;
  }

  /**
   * Validates a Compose file.
   *
   * @param version the minor number of the file's version, or {@link ComposeVersion#COMPOSE_SPEC}
   */
  public static void validate(Mapping file, int version, Problems problems) {
    new Validator(version, problems).check(file, ComposeSchema.FILE, "the file");
  }

  private void check(Tree tree, ValueSchema declared, String subject) {
    ValueSchema schema = declared instanceof OneOf oneOf ? forVersion(oneOf) : declared;
    if (!schema.matchesType(tree)) {
      if (isQuoted(tree, schema)) {
        return;
      }
      problems.error(tree.position(), subject + " must be " + mismatch(tree, schema));
      return;
    }
    switch (schema) {
      case AnySchema _, NullSchema _, EnumSchema _ -> {}
      case ScalarSchema single -> checkSingle((Scalar) tree, single.format(), subject);
      case ListSchema listing -> checkItems((Sequence) tree, listing, subject);
      case ObjectSchema keyed -> checkKeys((Mapping) tree, keyed, subject);
      case MapSchema named -> checkNames((Mapping) tree, named, subject);
      case Since since -> {
        if (version < since.version()) {
          problems.error(
              tree.position(),
              subject + " can be " + schema.description() + versionRequirement(since.version()));
        } else {
          check(tree, since.schema(), subject);
        }
      }
      case OneOf oneOf -> check(tree, oneOf.choiceFor(tree).orElseThrow(), subject);
    }
  }

  private void checkSingle(Scalar value, Format format, String subject) {
    format
        .problem(value, version)
        .ifPresent(problem -> problems.error(value.position(), subject + ": " + problem));
    if (version >= ValueSchema.COMPOSE_SPEC) {
      format
          .convertedString(value)
          .ifPresent(text ->
              problems.warning(
                  value.position(),
                  "%s is converted to the string %s; to keep %s, quote the value: \"%s\""
                      .formatted(subject, text, value.sourceText(), value.sourceText())));
    }
  }

  /** Describes a type mismatch: the expected type, the actual value, and how to fix it. */
  private static String mismatch(Tree tree, ValueSchema schema) {
    if (schema instanceof EnumSchema choice
        && !choice.hint().isEmpty()
        && tree instanceof Scalar value) {
      return "%s, not '%s'; %s"
          .formatted(schema.description(), abbreviate(value.sourceText()), choice.hint());
    }
    String message = schema.description() + ", not " + describeActual(tree);
    if (schema instanceof ListSchema && tree instanceof Scalar value && value.isText()) {
      return message + "; put the value in square brackets";
    }
    if (!(schema instanceof ScalarSchema single)) {
      return message;
    }
    if (single.format().isDuration() && tree instanceof Scalar number && number.isNumber()) {
      return "a duration, not %s; use %ss for seconds"
          .formatted(number.sourceText(), number.sourceText());
    }
    return tree instanceof Mapping && single.types().contains(Type.STRING)
        ? message
            + "; YAML treats the text before ': ' as a key, so use '=' instead or quote the whole"
            + " value"
        : message + single.format().typeMismatchHint();
  }

  /**
   * Removes the alternatives that exist only in the Compose Specification, so that errors for 3.x
   * files do not mention them.
   */
  private OneOf forVersion(OneOf oneOf) {
    return version >= ValueSchema.COMPOSE_SPEC
        ? oneOf
        : new OneOf(
            oneOf.choices().stream()
                .filter(choice ->
                    !(choice instanceof Since since && since.version() == ValueSchema.COMPOSE_SPEC))
                .toList());
  }

  /**
   * Returns whether a value is a quoted number or boolean, which the Compose Specification accepts.
   */
  private boolean isQuoted(Tree tree, ValueSchema schema) {
    return version >= ValueSchema.COMPOSE_SPEC
        && tree instanceof Scalar scalar
        && scalar.type() == Type.STRING
        && schema
            .alternatives()
            .anyMatch(choice ->
                choice instanceof ScalarSchema single
                    && Format.canParse(scalar.text(), single.types()));
  }

  /**
   * Describes the actual value. An unquoted number or boolean in place of a string is the most
   * common mistake, so the description suggests quoting it.
   */
  private static String describeActual(Tree tree) {
    if (tree instanceof Scalar scalar && !scalar.isNull() && scalar.type() != Type.STRING) {
      return scalar.sourceText()
          + "; if you meant a string, quote the value: \""
          + scalar.sourceText()
          + "\"";
    }
    if (tree instanceof Scalar scalar && scalar.type() == Type.STRING) {
      return "the string '" + abbreviate(scalar.text()) + "'";
    }
    return tree.kindName();
  }

  static String abbreviate(String text) {
    int limit = 60; // This is long enough to recognize a value and short enough to fit on one line.
    return text.length() <= limit ? text : text.substring(0, limit) + "…";
  }

  private String versionRequirement(int since) {
    return " only in version \"3." + since + "\" and later; this file has version 3." + version;
  }

  private void checkItems(Sequence sequence, ListSchema listing, String subject) {
    Set<String> seen = new HashSet<>();
    for (Tree item : sequence.items()) {
      check(item, listing.item(), "an item of " + subject);
      if (version < listing.uniqueBefore() && !seen.add(Fingerprint.of(item))) {
        problems.error(item.position(), subject + " contains a duplicate item");
      }
    }
  }

  private void checkNames(Mapping mapping, MapSchema named, String subject) {
    mapping
        .entries()
        .forEach((name, entry) -> {
          boolean any =
              named.allowsOtherKeys()
                  || version >= ValueSchema.COMPOSE_SPEC && named.name() == ValueSchema.ANY_NAME;
          if (any || named.name().matcher(name).matches()) {
            check(entry.value(), named.value(), "'" + name + "'");
          } else {
            problems.error(
                entry.key(),
                "name '%s' in %s can contain only letters, digits, '.', '_' and '-'"
                    .formatted(abbreviate(name), subject));
          }
        });
  }

  private void checkKeys(Mapping mapping, ObjectSchema keyed, String subject) {
    mapping.entries().forEach((name, entry) -> checkKey(name, entry, keyed, subject));
    for (String required : keyed.required()) {
      if (mapping.get(required).isEmpty()) {
        problems.error(
            mapping.position(), subject + " is missing the required key '" + required + "'");
      }
    }
  }

  private void checkKey(String name, Entry entry, ObjectSchema keyed, String subject) {
    Key key = keyed.keys().get(name);
    Key known =
        key != null && key.since() == ValueSchema.COMPOSE_SPEC && version < ValueSchema.COMPOSE_SPEC
            ? null
            : key;
    if (known != null && version >= known.since()) {
      check(entry.value(), known.value(), "'" + name + "'");
    } else if (name.startsWith("x-") && version >= keyed.extensionsSince()) {
      checkExtension(name, entry, keyed, subject);
    } else if (known != null) {
      problems.error(
          entry.key(), "key '" + name + "' is supported" + versionRequirement(known.since()));
    } else if (version >= keyed.openSince()) {
      problems.warning(entry.key(), "key '" + abbreviate(name) + "' in " + subject + " is ignored");
    } else if (version >= ValueSchema.COMPOSE_SPEC && name.startsWith("x-")) {
      // The Compose Specification allows extension fields at any level.
      checkExtension(name, entry, keyed, subject);
    } else if (!name.startsWith("x-") || keyed.extensionsSince() == ValueSchema.NEVER) {
      problems.error(
          entry.key(),
          "unknown key '%s' in %s%s"
              .formatted(
                  abbreviate(name), subject, problems.isFull() ? "" : unknownKeyHint(name, keyed)));
    } else {
      problems.error(
          entry.key(),
          "extension fields such as '%s' are supported%s"
              .formatted(abbreviate(name), versionRequirement(keyed.extensionsSince())));
    }
  }

  private void checkExtension(String name, Entry entry, ObjectSchema keyed, String subject) {
    if (version >= ValueSchema.COMPOSE_SPEC) {
      ExtensionKeys.warning(name, entry.value(), keyed, subject)
          .ifPresent(warning -> problems.warning(entry.key(), warning));
    }
  }

  private String unknownKeyHint(String name, ObjectSchema keyed) {
    Optional<String> leadingSpace = Suggestion.forLeadingSpace(name);
    if (leadingSpace.isPresent()) {
      return leadingSpace.get();
    }
    if (name.equals("kind") && keyed.keys().containsKey("services")) {
      return "; if this is a skep document, add 'apiVersion: " + Schemas.API_VERSION + "'";
    }
    if (name.equals("encrypted") && keyed.keys().containsKey("ipam")) {
      return "; move it under 'driver_opts'";
    }
    if (name.contains(".") && keyed.keys().containsKey("redirect")) {
      return "; for a route in short syntax, remove the space after the colon";
    }
    Key extension = keyed.keys().get("x-skep");
    if (extension != null
        && extension.value() instanceof ObjectSchema settings
        && settings.keys().containsKey(name)) {
      return "; move it under 'x-skep'";
    }
    String suggestion = Suggestion.forKey(name, keyed.keyNames(version));
    if (suggestion.isEmpty() && version >= ValueSchema.COMPOSE_SPEC) {
      return "; remove it, or rename it to 'x-" + abbreviate(name) + "' if another tool reads it";
    }
    return keyed.keys().containsKey(name)
        ? suggestion
            + "; or disable strict mode, because the Compose Specification supports this key"
        : suggestion;
  }
}
