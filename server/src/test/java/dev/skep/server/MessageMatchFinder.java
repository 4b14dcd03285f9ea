package dev.skep.server;

import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ParenthesizedTree;
import com.sun.source.tree.SwitchExpressionTree;
import com.sun.source.tree.SwitchTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * Finds the places in Java source code that search, compare or edit a human-readable message. It
 * works on syntax trees, and recognizes such a place in two ways:
 *
 * <ul>
 *   <li>The string is a message, judging by the name of the variable or method that it comes from.
 *   <li>The string that is searched for is a phrase, as a literal or as a constant.
 * </ul>
 */
final class MessageMatchFinder {
  private static final Pattern MESSAGE_NAME =
      Pattern.compile(
          "message|error|problem|reason|cause|failure|warning|note|waitingOn|waitReason|\\w+Message");
  private static final Pattern PHRASE = Pattern.compile("[A-Za-z]{2}[,;:]? [a-z]|^ ?[a-z]{3,}:? $");
  private static final Pattern CONSTANT_NAME = Pattern.compile("[A-Z_\\d]+");
  private static final Pattern TYPE_NAME = Pattern.compile("[A-Z][a-z]\\w+");
  private static final Set<String> SEARCHES =
      Set.of(
          "contains",
          "startsWith",
          "endsWith",
          "indexOf",
          "lastIndexOf",
          "matches",
          "split",
          "replace",
          "replaceFirst",
          "replaceAll");
  private static final Set<String> COMPARISONS = Set.of("equals", "equalsIgnoreCase");

  /** Methods whose result is still a message if their receiver is one. */
  private static final Set<String> CONVERSIONS =
      Set.of("text", "toString", "toLowerCase", "strip", "trim", "substring", "get", "orElse");

  /** The constants that hold a phrase, as {@code Class.NAME}. */
  private final Set<String> phraseConstants = new HashSet<>();

  private MessageMatchFinder() {}

  /**
   * Returns the matching expressions by class name, omitting classes that have none.
   *
   * @param sources the source code by class name
   */
  static Map<String, List<String>> find(Map<String, String> sources) {
    MessageMatchFinder finder = new MessageMatchFinder();
    Map<String, CompilationUnitTree> units = parse(sources);
    units.forEach(finder::collectConstants);
    Map<String, List<String>> found = new TreeMap<>();
    units.forEach((name, unit) -> {
      Scanner scanner = finder.new Scanner(name);
      scanner.scan(unit, null);
      if (!scanner.matches.isEmpty()) {
        found.put(name, scanner.matches);
      }
    });
    return found;
  }

  private static Map<String, CompilationUnitTree> parse(Map<String, String> sources) {
    List<JavaFileObject> files = new ArrayList<>();
    sources.forEach((name, code) ->
        files.add(SimpleJavaFileObject.forSource(URI.create("source:/" + name), code)));
    JavacTask task =
        (JavacTask)
            ToolProvider.getSystemJavaCompiler().getTask(null, null, null, null, null, files);
    Map<String, CompilationUnitTree> units = new TreeMap<>();
    try {
      task.parse()
          .forEach(unit -> units.put(unit.getSourceFile().toUri().getPath().substring(1), unit));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return units;
  }

  private void collectConstants(String className, CompilationUnitTree unit) {
    new TreeScanner<Void, Void>() {
      @Override
      public Void visitMethod(MethodTree method, Void unused) {
        return null;
      }

      @Override
      public Void visitVariable(VariableTree field, Void unused) {
        if (CONSTANT_NAME.matcher(field.getName()).matches()
            && isPhrase(field.getInitializer(), className)) {
          phraseConstants.add(className + "." + field.getName());
        }
        return null;
      }
    }.scan(unit, null);
  }

  private boolean isPhrase(Tree tree, String className) {
    return switch (tree) {
      case LiteralTree literal ->
          literal.getValue() instanceof String text && PHRASE.matcher(text).find();
      case BinaryTree sum ->
          isPhrase(sum.getLeftOperand(), className) || isPhrase(sum.getRightOperand(), className);
      case IdentifierTree name -> phraseConstants.contains(className + "." + name.getName());
      case MemberSelectTree name -> phraseConstants.contains(name.toString());
      case null, default -> false;
    };
  }

  private final class Scanner extends TreeScanner<Void, Void> {
    private final String className;
    private final List<String> matches = new ArrayList<>();

    /** The variables of the current method that were initialized with a message. */
    private final Set<String> aliases = new HashSet<>();

    Scanner(String className) {
      this.className = className;
    }

    @Override
    public Void visitMethod(MethodTree method, Void unused) {
      aliases.clear();
      return super.visitMethod(method, null);
    }

    @Override
    public Void visitVariable(VariableTree variable, Void unused) {
      if (isMessage(variable.getInitializer())) {
        aliases.add(variable.getName().toString());
      }
      return super.visitVariable(variable, null);
    }

    @Override
    public Void visitMethodInvocation(MethodInvocationTree call, Void unused) {
      if (call.getMethodSelect() instanceof MemberSelectTree method
          && !call.getArguments().isEmpty()
          && isMatch(method, call.getArguments().getFirst())) {
        matches.add(call.toString());
      }
      return super.visitMethodInvocation(call, null);
    }

    @Override
    public Void visitMemberReference(MemberReferenceTree reference, Void unused) {
      if (SEARCHES.contains(reference.getName().toString())
          && isMessage(reference.getQualifierExpression())) {
        matches.add(reference.toString());
      }
      return super.visitMemberReference(reference, null);
    }

    @Override
    public Void visitSwitch(SwitchTree statement, Void unused) {
      statement.getCases().forEach(label -> label.getExpressions().forEach(this::checkLabel));
      return super.visitSwitch(statement, null);
    }

    @Override
    public Void visitSwitchExpression(SwitchExpressionTree expression, Void unused) {
      expression.getCases().forEach(label -> label.getExpressions().forEach(this::checkLabel));
      return super.visitSwitchExpression(expression, null);
    }

    private void checkLabel(ExpressionTree label) {
      if (isPhrase(label, className)) {
        matches.add("case " + label);
      }
    }

    private boolean isMatch(MemberSelectTree method, ExpressionTree argument) {
      String name = method.getIdentifier().toString();
      ExpressionTree receiver = method.getExpression();
      if (receiver instanceof IdentifierTree && TYPE_NAME.matcher(receiver.toString()).matches()) {
        return false; // A static method, which only shares its name with a method of String.
      } else if (SEARCHES.contains(name)) {
        return isMessage(receiver) || isPhrase(argument, className);
      } else if (COMPARISONS.contains(name)) {
        // Comparing two messages detects a change, which does not depend on their wording.
        return !isEventCode(receiver)
            && (isPhrase(argument, className) || isPhrase(receiver, className));
      }
      return name.equals("matcher") && isMessage(argument);
    }

    /** The reason and the source of an event are identifiers, such as {@code volume move}. */
    private static boolean isEventCode(ExpressionTree tree) {
      return Set.of("event.reason()", "event.source()").contains(tree.toString());
    }

    private boolean isMessage(Tree tree) {
      return switch (tree) {
        case IdentifierTree name ->
            aliases.contains(name.toString()) || MESSAGE_NAME.matcher(name.getName()).matches();
        case MemberSelectTree field -> MESSAGE_NAME.matcher(field.getIdentifier()).matches();
        case ParenthesizedTree parenthesized -> isMessage(parenthesized.getExpression());
        case MethodInvocationTree call -> returnsMessage(call);
        case null, default -> false;
      };
    }

    private boolean returnsMessage(MethodInvocationTree call) {
      if (!(call.getMethodSelect() instanceof MemberSelectTree method)) {
        return isMessage(call.getMethodSelect());
      }
      String name = method.getIdentifier().toString();
      List<? extends ExpressionTree> arguments = call.getArguments();
      return (isMessage(method) && !isEventCode(call))
          || (CONVERSIONS.contains(name) && isMessage(method.getExpression()))
          || (name.equals("valueOf") && isMessage(arguments.getFirst()))
          // A field of a JSON response, as in body.at("message").
          || (name.equals("at")
              && arguments.size() == 1
              && arguments.getFirst() instanceof LiteralTree field
              && MESSAGE_NAME.matcher(String.valueOf(field.getValue())).matches());
    }
  }
}
