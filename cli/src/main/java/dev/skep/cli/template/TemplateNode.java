package dev.skep.cli.template;

import java.util.List;

/** A node of a parsed template. */
sealed interface TemplateNode {
  /** Literal text that is copied to the output. */
  record Text(String text) implements TemplateNode {}

  /** An action that prints a value, such as {@code {{.Name}}}. */
  record Print(Expression value) implements TemplateNode {}

  /**
   * A variable declaration, {@code {{$x := .Name}}}, or an assignment, {@code {{$x = .Name}}}.
   *
   * @param declares whether this declares a new variable, scoped to the enclosing block
   */
  record Assign(String variable, Expression value, boolean declares) implements TemplateNode {}

  /** A conditional block: {@code {{if .Name}}…{{else}}…{{end}}}. */
  record If(Expression condition, List<TemplateNode> then, List<TemplateNode> otherwise)
      implements TemplateNode {}

  /**
   * A {@code {{with .Name}}…{{else}}…{{end}}} block, inside which the dot is set to the value.
   *
   * @param variable the variable that is also bound to the value; empty if there is none
   */
  record With(
      String variable, Expression value, List<TemplateNode> then, List<TemplateNode> otherwise)
      implements TemplateNode {}

  /**
   * A {@code {{range .Names}}…{{else}}…{{end}}} loop, inside which the dot is set to each element
   * in turn.
   *
   * @param key the variable bound to the index or key; empty if there is none
   * @param item the variable bound to the element; empty if there is none
   */
  record Range(
      String key,
      String item,
      Expression values,
      List<TemplateNode> body,
      List<TemplateNode> otherwise)
      implements TemplateNode {}
}
