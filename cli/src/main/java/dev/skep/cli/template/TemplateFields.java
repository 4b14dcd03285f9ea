package dev.skep.cli.template;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.function.UnaryOperator;

/** Resolves the field names and function calls in a template. */
interface TemplateFields {
  /** Resolves fields to the object's values and evaluates functions normally. */
  TemplateFields VALUES =
      new TemplateFields() {
        @Override
        public Tree field(Tree target, String name) {
          if (target instanceof Mapping fields && !fields.names().contains(name)) {
            // Docker capitalizes field names, so accept .Name and .ID for the API's name and id.
            String apiName =
                name.equals("ID")
                    ? "id"
                    : Character.toLowerCase(name.charAt(0)) + name.substring(1);
            if (fields.names().contains(apiName)) {
              return fields.at(apiName);
            }
          }
          if (target instanceof Mapping fields && !fields.allowsKey(name)) {
            throw new TemplateException(
                "can't evaluate field %s; available fields: %s"
                    .formatted(name, String.join(", ", fields.names())));
          }
          if (!(target instanceof Mapping) && target.isPresent()) {
            throw new TemplateException(
                "can't evaluate field " + name + " of " + GoValues.format(target));
          }
          // An omitted field is represented by an empty string, so its nested fields are empty too.
          return target instanceof Scalar scalar && scalar.isText() ? target : target.at(name);
        }

        @Override
        public Tree call(String function, List<Tree> arguments) {
          return Functions.call(function, arguments);
        }
      };

  /** Returns a field of a value. */
  Tree field(Tree target, String name);

  /** Returns the result of a function call. */
  Tree call(String function, List<Tree> arguments);

  /**
   * Returns a resolver for table headers. Each field resolves to its column heading, and most
   * functions leave the heading unchanged.
   */
  static TemplateFields forHeaders(UnaryOperator<String> title) {
    return new TemplateFields() {
      @Override
      public Tree field(Tree target, String name) {
        return Tree.of(title.apply(name));
      }

      @Override
      public Tree call(String function, List<Tree> arguments) {
        return switch (function) {
          case "print", "println", "printf" -> Functions.call(function, arguments);
          // The heading of a label column is the label name.
          case "index" -> arguments.getLast();
          default -> arguments.isEmpty() ? Scalar.NULL_VALUE : arguments.getFirst();
        };
      }
    };
  }
}
