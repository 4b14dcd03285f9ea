package dev.skep.cli.template;

import dev.skep.api.wire.json.Tree;
import java.util.List;

/** An expression in a template, which evaluates to a value. */
sealed interface Expression {
  /** A constant value. */
  record Literal(Tree value) implements Expression {}

  /** The dot ({@code .}), which refers to the current object. */
  record Dot() implements Expression {}

  /**
   * A variable, {@code $name}. An empty name denotes {@code $}, the root object of the template.
   */
  record Variable(String name) implements Expression {}

  /** A field access, such as {@code .Name}. */
  record Field(Expression target, String name) implements Expression {}

  /** A function call. A piped value is passed as the last argument. */
  record Call(String function, List<Expression> arguments) implements Expression {}
}
