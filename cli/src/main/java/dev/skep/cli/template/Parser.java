package dev.skep.cli.template;

import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.List;

/** Parses a template into nodes, following the documentation of Go's {@code text/template}. */
final class Parser {
  private static final String OPEN = "{{";
  private static final String CLOSE = "}}";

  /** Maximum nesting depth, far above that of any handwritten template. */
  private static final int MAX_DEPTH = 100;

  private final String text;
  private int position;
  private int depth;

  /**
   * The keyword that terminated the last node list: {@code end}, {@code else}, or empty at the end
   * of the input.
   */
  private String terminator = "";

  Parser(String text) {
    this.text = text;
  }

  List<TemplateNode> parse() {
    List<TemplateNode> nodes = nodes();
    if (!terminator.isEmpty()) {
      throw syntaxError("unexpected {{" + terminator + "}}");
    }
    return nodes;
  }

  /** Parses nodes up to the block's {@code end} or {@code else}, or to the end of the input. */
  private List<TemplateNode> nodes() {
    if (++depth > MAX_DEPTH) {
      throw syntaxError("blocks are nested too deeply");
    }
    List<TemplateNode> nodes = new ArrayList<>();
    terminator = "";
    while (position < text.length()) {
      plain(nodes);
      if (position < text.length() && !action(nodes)) {
        break;
      }
    }
    depth--;
    return List.copyOf(nodes);
  }

  private void plain(List<TemplateNode> nodes) {
    int open = text.indexOf(OPEN, position);
    String plain = text.substring(position, open < 0 ? text.length() : open);
    position = open < 0 ? text.length() : open + OPEN.length();
    if (open >= 0 && text.startsWith("-", position) && isSpace(position + 1)) {
      plain = plain.stripTrailing();
      position++;
    }
    if (open >= 0 && position == text.length()) {
      throw syntaxError("unclosed action");
    }
    if (!plain.isEmpty()) {
      nodes.add(new TemplateNode.Text(plain));
    }
  }

  /** Parses one action and returns whether the current block continues after it. */
  private boolean action(List<TemplateNode> nodes) {
    skipSpaces();
    if (text.startsWith("/*", position)) {
      int end = text.indexOf("*/", position);
      if (end < 0) {
        throw syntaxError("unclosed comment");
      }
      position = end + 2;
      close();
      return true;
    }
    int start = position;
    String identifier = identifier();
    switch (identifier) {
      case "end" -> {
        close();
        terminator = identifier;
        return false;
      }
      case "else" -> {
        // The caller parses what follows, which is either an 'if' or the closing braces.
        terminator = identifier;
        return false;
      }
      case "if" -> nodes.add(condition());
      case "with" -> nodes.add(with());
      case "range" -> nodes.add(range());
      case "define", "template", "block", "break", "continue" ->
          throw syntaxError("{{" + identifier + "}} is not supported");
      default -> {
        position = start;
        nodes.add(assignmentOrValue());
        close();
      }
    }
    return true;
  }

  private TemplateNode assignmentOrValue() {
    int start = position;
    if (position < text.length() && text.charAt(position) == '$') {
      position++;
      String variable = identifier();
      skipSpaces();
      boolean declares = text.startsWith(":=", position);
      if (!variable.isEmpty() && (declares || text.startsWith("=", position))) {
        position += declares ? 2 : 1;
        return new TemplateNode.Assign(variable, pipeline(), declares);
      }
    }
    position = start;
    return new TemplateNode.Print(pipeline());
  }

  private TemplateNode condition() {
    Expression condition = pipeline();
    close();
    List<TemplateNode> then = nodes();
    return new TemplateNode.If(condition, then, elseBranch());
  }

  private TemplateNode with() {
    List<String> names = variables();
    Expression value = pipeline();
    close();
    List<TemplateNode> then = nodes();
    return new TemplateNode.With(
        names.isEmpty() ? "" : names.getFirst(), value, then, elseBranch());
  }

  private TemplateNode range() {
    List<String> names = variables();
    Expression values = pipeline();
    close();
    List<TemplateNode> body = nodes();
    String key = names.size() > 1 ? names.getFirst() : "";
    return new TemplateNode.Range(
        key, names.isEmpty() ? "" : names.getLast(), values, body, elseBranch());
  }

  /**
   * Parses the remainder of a block after its first branch: {@code {{else}}…{{end}}}, {@code {{else
   * if …}}} or nothing.
   */
  private List<TemplateNode> elseBranch() {
    if (terminator.equals("end")) {
      terminator = "";
      return List.of();
    }
    if (!terminator.equals("else")) {
      throw syntaxError("missing {{end}}");
    }
    skipSpaces();
    int start = position;
    switch (identifier()) {
      case "if" -> {
        return List.of(condition());
      }
      case "with" -> {
        return List.of(with());
      }
      default -> position = start;
    }
    close();
    List<TemplateNode> nodes = nodes();
    if (!terminator.equals("end")) {
      throw syntaxError("missing {{end}}");
    }
    terminator = "";
    return nodes;
  }

  /**
   * Parses a declaration such as {@code $a := } or {@code $a, $b := }. Consumes nothing if there is
   * none.
   */
  private List<String> variables() {
    int start = position;
    List<String> names = new ArrayList<>();
    do {
      skipSpaces();
      if (!accept("$")) {
        break;
      }
      names.add(identifier());
      skipSpaces();
    } while (accept(","));
    if (!names.isEmpty() && accept(":=")) {
      return names;
    }
    position = start;
    return List.of();
  }

  /**
   * Parses commands separated by {@code |}. Each command receives the result of the previous one.
   */
  private Expression pipeline() {
    Expression value = command(List.of());
    skipSpaces();
    while (accept("|")) {
      value = command(List.of(value));
      skipSpaces();
    }
    return value;
  }

  private Expression command(List<Expression> piped) {
    skipSpaces();
    int start = position;
    String function = identifier();
    boolean isFunction = !function.isEmpty() && !isConstant(function);
    if (isFunction && !Functions.exists(function)) {
      throw syntaxError("function \"" + function + "\" not defined");
    }
    if (!isFunction) {
      position = start;
    }
    List<Expression> operands = new ArrayList<>();
    while (hasOperand()) {
      operands.add(operand());
    }
    if (isFunction) {
      operands.addAll(piped);
      return new Expression.Call(function, List.copyOf(operands));
    }
    if (operands.isEmpty()) {
      throw syntaxError("missing value");
    }
    if (operands.size() == 2 && operands.getFirst() instanceof Expression.Field field) {
      // Docker's objects have a single method, Label, which takes a label name.
      return new Expression.Call("index", List.of(field, operands.getLast()));
    }
    if (operands.size() > 1 || !piped.isEmpty()) {
      throw syntaxError("can't give argument to non-function");
    }
    return operands.getFirst();
  }

  private static boolean isConstant(String identifier) {
    return identifier.equals("true") || identifier.equals("false") || identifier.equals("nil");
  }

  private boolean hasOperand() {
    skipSpaces();
    return position < text.length()
        && !text.startsWith("|", position)
        && !text.startsWith(")", position)
        && !isClosing();
  }

  private Expression operand() {
    Expression value = term();
    while (position < text.length() - 1
        && text.charAt(position) == '.'
        && isLetter(text.charAt(position + 1))) {
      position++;
      value = new Expression.Field(value, identifier());
    }
    return value;
  }

  private Expression term() {
    char first = text.charAt(position);
    if (first == '(') {
      position++;
      if (++depth > MAX_DEPTH) {
        throw syntaxError("parentheses are nested too deeply");
      }
      Expression inner = pipeline();
      depth--;
      if (!accept(")")) {
        throw syntaxError("unclosed left parenthesis");
      }
      return inner;
    }
    if (first == '$') {
      position++;
      return new Expression.Variable(identifier());
    }
    if (first == '.') {
      // If a field name follows, the dot is consumed together with that name.
      position += position + 1 < text.length() && isLetter(text.charAt(position + 1)) ? 0 : 1;
      return new Expression.Dot();
    }
    if (first == '"' || first == '`') {
      return new Expression.Literal(Tree.of(quoted(first)));
    }
    return constant();
  }

  private Expression constant() {
    int start = position;
    while (position < text.length()
        && (isLetter(text.charAt(position)) || "+-.".indexOf(text.charAt(position)) >= 0)) {
      position++;
    }
    String identifier = text.substring(start, position);
    return switch (identifier) {
      case "true", "false" -> new Expression.Literal(Tree.of(identifier.equals("true")));
      case "nil" -> new Expression.Literal(Scalar.NULL_VALUE);
      default -> {
        if (identifier.matches("[+-]?\\d+(\\.\\d+)?")) {
          yield new Expression.Literal(Tree.number(identifier));
        }
        throw identifier.isEmpty()
            ? syntaxError("unexpected '" + text.charAt(position) + "'")
            : syntaxError(
                "unexpected \""
                    + identifier
                    + "\": put a function and its arguments in parentheses");
      }
    };
  }

  private String quoted(char quote) {
    StringBuilder out = new StringBuilder();
    for (position++; position < text.length(); position++) {
      char c = text.charAt(position);
      if (c == quote) {
        position++;
        return out.toString();
      }
      if (c == '\\' && quote == '"' && position + 1 < text.length()) {
        position++;
        out.append(escaped(text.charAt(position)));
      } else {
        out.append(c);
      }
    }
    throw syntaxError("unterminated quoted string");
  }

  private char escaped(char letter) {
    return switch (letter) {
      case 'n' -> '\n';
      case 't' -> '\t';
      case 'r' -> '\r';
      case '"', '\\' -> letter;
      default -> throw syntaxError("unknown escape \\" + letter + " in a quoted string");
    };
  }

  private void close() {
    skipSpaces();
    boolean trims = position > 0 && text.startsWith("-" + CLOSE, position) && isSpace(position - 1);
    position += trims ? 1 : 0;
    if (!accept(CLOSE)) {
      throw position < text.length()
          ? syntaxError("unexpected '" + text.charAt(position) + "'")
          : syntaxError("unclosed action");
    }
    while (trims && isSpace(position)) {
      position++;
    }
  }

  private boolean isClosing() {
    return text.startsWith(CLOSE, position) || text.startsWith("-" + CLOSE, position);
  }

  private String identifier() {
    int start = position;
    while (position < text.length() && isLetter(text.charAt(position))) {
      position++;
    }
    if (start < position && Character.isDigit(text.charAt(start))) {
      position = start;
    }
    return text.substring(start, position);
  }

  private boolean accept(String token) {
    boolean matches = text.startsWith(token, position);
    position += matches ? token.length() : 0;
    return matches;
  }

  private void skipSpaces() {
    while (isSpace(position)) {
      position++;
    }
  }

  private boolean isSpace(int index) {
    return index < text.length() && Character.isWhitespace(text.charAt(index));
  }

  private static boolean isLetter(char c) {
    return Character.isLetterOrDigit(c) || c == '_';
  }

  private TemplateException syntaxError(String message) {
    return new TemplateException(
        "template parsing error: at character " + (position + 1) + ": " + message);
  }
}
