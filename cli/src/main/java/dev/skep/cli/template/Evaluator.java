package dev.skep.cli.template;

import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Evaluates a template for one object. */
final class Evaluator {
  private final TemplateFields fields;
  private final Deque<Map<String, Tree>> scopes = new ArrayDeque<>();
  private final StringBuilder out = new StringBuilder();

  Evaluator(Tree dot, TemplateFields fields) {
    this.fields = fields;
    scopes.push(new HashMap<>(Map.of("", dot)));
  }

  String render(List<TemplateNode> nodes) {
    nodes(nodes, value(new Expression.Variable(""), Scalar.NULL_VALUE));
    return out.toString();
  }

  private void nodes(List<TemplateNode> nodes, Tree dot) {
    for (TemplateNode node : nodes) {
      switch (node) {
        case TemplateNode.Text plain -> out.append(plain.text());
        case TemplateNode.Print print -> out.append(GoValues.format(value(print.value(), dot)));
        case TemplateNode.Assign assign -> assign(assign, value(assign.value(), dot));
        case TemplateNode.If conditional ->
            block(
                Map.of(),
                GoValues.isTrue(value(conditional.condition(), dot))
                    ? conditional.then()
                    : conditional.otherwise(),
                dot);
        case TemplateNode.With with -> with(with, dot);
        case TemplateNode.Range range -> range(range, dot);
      }
    }
  }

  private void block(Map<String, Tree> variables, List<TemplateNode> nodes, Tree dot) {
    scopes.push(new HashMap<>(variables));
    nodes(nodes, dot);
    scopes.pop();
  }

  private void assign(TemplateNode.Assign assign, Tree value) {
    Map<String, Tree> block = assign.declares() ? scopes.element() : scopeOf(assign.variable());
    block.put(assign.variable(), value);
  }

  private void with(TemplateNode.With with, Tree dot) {
    Tree value = value(with.value(), dot);
    if (GoValues.isTrue(value)) {
      block(binding(with.variable(), value), with.then(), value);
    } else {
      block(Map.of(), with.otherwise(), dot);
    }
  }

  private void range(TemplateNode.Range range, Tree dot) {
    Tree values = value(range.values(), dot);
    if (!GoValues.isTrue(values)) {
      block(Map.of(), range.otherwise(), dot);
      return;
    }
    if (values.items().isEmpty() && values.fields().isEmpty()) {
      throw new TemplateException("range can't iterate over " + GoValues.format(values));
    }
    int number = 0;
    for (Tree item : values.items()) {
      evaluateIteration(range, Tree.of(number++), item);
    }
    GoValues.sortedFields(values)
        .forEach((name, item) -> evaluateIteration(range, Tree.of(name), item));
  }

  private void evaluateIteration(TemplateNode.Range range, Tree key, Tree item) {
    Map<String, Tree> variables = new HashMap<>(binding(range.key(), key));
    variables.putAll(binding(range.item(), item));
    block(variables, range.body(), item);
  }

  private static Map<String, Tree> binding(String variable, Tree value) {
    return variable.isEmpty() ? Map.of() : Map.of(variable, value);
  }

  private Tree value(Expression expression, Tree dot) {
    return switch (expression) {
      case Expression.Literal literal -> literal.value();
      case Expression.Dot ignored -> dot;
      case Expression.Variable variable ->
          scopeOf(variable.name()).getOrDefault(variable.name(), Scalar.NULL_VALUE);
      case Expression.Field field -> fields.field(value(field.target(), dot), field.name());
      case Expression.Call call -> call(call, dot);
    };
  }

  private Tree call(Expression.Call call, Tree dot) {
    return switch (call.function()) {
      // These functions short-circuit, so their arguments are evaluated lazily.
      case "and" -> shortCircuit(call, dot, false);
      case "or" -> shortCircuit(call, dot, true);
      default ->
          fields.call(
              call.function(),
              call.arguments().stream().map(argument -> value(argument, dot)).toList());
    };
  }

  /**
   * Returns the first argument that has the given truth value, or the last argument if there is
   * none.
   */
  private Tree shortCircuit(Expression.Call call, Tree dot, boolean stopAt) {
    Tree value = Scalar.NULL_VALUE;
    for (Expression argument : call.arguments()) {
      value = value(argument, dot);
      if (GoValues.isTrue(value) == stopAt) {
        break;
      }
    }
    return value;
  }

  private Map<String, Tree> scopeOf(String variable) {
    return scopes.stream()
        .filter(block -> block.containsKey(variable))
        .findFirst()
        .orElseThrow(() -> new TemplateException("undefined variable \"$" + variable + "\""));
  }
}
