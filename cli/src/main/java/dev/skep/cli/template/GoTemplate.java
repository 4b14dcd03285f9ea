package dev.skep.cli.template;

import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.function.UnaryOperator;

/** A parsed Go {@code text/template}. */
public final class GoTemplate {
  private final List<TemplateNode> nodes;

  private GoTemplate(List<TemplateNode> nodes) {
    this.nodes = nodes;
  }

  /**
   * Parses a template.
   *
   * @throws TemplateException if the syntax is invalid
   */
  public static GoTemplate parse(String text) {
    return new GoTemplate(new Parser(text).parse());
  }

  /**
   * Evaluates the template.
   *
   * @param dot the root object
   * @throws TemplateException if the template references a missing field or applies an invalid
   *     operation
   */
  public String render(Tree dot) {
    return new Evaluator(dot, TemplateFields.VALUES).render(nodes);
  }

  /**
   * Renders the header row for a table template.
   *
   * @param title maps a field name to its column heading
   */
  public String renderHeader(UnaryOperator<String> title) {
    return new Evaluator(Scalar.NULL_VALUE, TemplateFields.forHeaders(title)).render(nodes);
  }
}
