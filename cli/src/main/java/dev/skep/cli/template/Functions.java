package dev.skep.cli.template;

import static java.util.Map.entry;
import static java.util.stream.Collectors.joining;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.text.DockerFormat;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * The functions available in {@code --format} templates: the relevant built-ins of Go's {@code
 * text/template}, plus Docker's additions.
 */
final class Functions {
  /** Maximum value of a numeric argument, such as a padding width. */
  private static final int MAX_NUMERIC_ARGUMENT = 10_000;

  private static final Map<String, Function<Arguments, Tree>> ALL =
      Map.ofEntries(
          entry("json", args -> Tree.of(JsonWriter.compact(args.single()))),
          entry("lower", args -> Tree.of(args.text(0).toLowerCase(Locale.ROOT))),
          entry("upper", args -> Tree.of(args.text(0).toUpperCase(Locale.ROOT))),
          entry("title", args -> Tree.of(title(args.text(0)))),
          entry("split", args -> split(args.text(0), args.text(1))),
          entry("join", args -> join(args.at(0), args.text(1))),
          entry("pad", Functions::pad),
          entry("truncate", args -> truncate(args.text(0), args.number(1))),
          entry("print", args -> Tree.of(concatenate(args.all()))),
          entry(
              "println",
              args ->
                  Tree.of(args.all().stream().map(GoValues::format).collect(joining(" ")) + "\n")),
          entry("printf", args -> Tree.of(Printf.format(args.text(0), args.rest()))),
          entry("len", args -> Tree.of(length(args.single()))),
          entry("index", Functions::index),
          entry("slice", Functions::slice),
          entry("not", args -> Tree.of(!GoValues.isTrue(args.single()))),
          entry("eq", args -> Tree.of(isOneOf(args.at(0), args.rest()))),
          entry("ne", args -> Tree.of(!isOneOf(args.at(0), args.rest()))),
          entry("lt", args -> Tree.of(compareArguments(args) < 0)),
          entry("le", args -> Tree.of(compareArguments(args) <= 0)),
          entry("gt", args -> Tree.of(compareArguments(args) > 0)),
          entry("ge", args -> Tree.of(compareArguments(args) >= 0)));

  private Functions() {}

  /**
   * Returns whether a function exists. This includes {@code and} and {@code or}, which the
   * evaluator implements because they short-circuit.
   */
  static boolean exists(String name) {
    return ALL.containsKey(name) || name.equals("and") || name.equals("or");
  }

  /** Calls a function, which must exist. */
  static Tree call(String name, List<Tree> arguments) {
    return Objects.requireNonNull(ALL.get(name)).apply(new Arguments(name, arguments));
  }

  /** The arguments of a function call. */
  private record Arguments(String function, List<Tree> all) {
    Tree single() {
      if (all.size() > 1) {
        throw new TemplateException(
            "wrong number of args for " + function + ": want 1 got " + all.size());
      }
      return at(0);
    }

    Tree at(int position) {
      if (position >= all.size()) {
        throw new TemplateException("wrong number of args for " + function + ": got " + all.size());
      }
      return all.get(position);
    }

    /** Returns all arguments except the first. */
    List<Tree> rest() {
      return all.subList(1, all.size());
    }

    String text(int position) {
      return at(position).text();
    }

    int number(int position) {
      return Math.toIntExact(Math.clamp(at(position).number(), 0, MAX_NUMERIC_ARGUMENT));
    }
  }

  private static String title(String text) {
    return Arrays.stream(text.split(" ", -1)).map(DockerFormat::capitalize).collect(joining(" "));
  }

  private static Tree split(String text, String separator) {
    return Tree.ofStrings(List.of(text.split(Pattern.quote(separator), -1)));
  }

  private static Tree join(Tree items, String separator) {
    return Tree.of(items.items().stream().map(GoValues::format).collect(joining(separator)));
  }

  /**
   * Pads a string with the given numbers of leading and trailing spaces. An empty string is not
   * padded.
   */
  private static Tree pad(Arguments args) {
    String text = args.text(0);
    return Tree.of(
        text.isEmpty() ? text : " ".repeat(args.number(1)) + text + " ".repeat(args.number(2)));
  }

  private static Tree truncate(String text, int length) {
    return Tree.of(text.substring(0, Math.min(length, text.length())));
  }

  /**
   * Concatenates values as Go's {@code print} does, with a space between two operands if neither is
   * a string.
   */
  private static String concatenate(List<Tree> arguments) {
    StringBuilder out = new StringBuilder();
    boolean previousWasString = true;
    for (Tree argument : arguments) {
      boolean text = argument instanceof Scalar scalar && scalar.isText();
      out.append(previousWasString || text ? "" : " ").append(GoValues.format(argument));
      previousWasString = text;
    }
    return out.toString();
  }

  private static int length(Tree value) {
    return switch (value) {
      case Sequence items -> items.items().size();
      case Mapping fields -> fields.entries().size();
      case Scalar scalar -> scalar.text().length();
    };
  }

  private static Tree index(Arguments args) {
    Tree value = args.at(0);
    for (Tree key : args.rest()) {
      if (key instanceof Scalar number && number.isNumber()) {
        long position = number.number();
        if (position < 0 || position >= value.items().size()) {
          throw new TemplateException("error calling index: index out of range: " + position);
        }
        value = value.items().get((int) position);
      } else {
        Tree found = value.at(key.text());
        // As in Go, a map of strings returns an empty string for a missing key.
        value = found.isNull() ? Tree.of("") : found;
      }
    }
    return value;
  }

  private static Tree slice(Arguments args) {
    Tree value = args.at(0);
    int length = length(value);
    int from = args.all().size() > 1 ? args.number(1) : 0;
    int to = args.all().size() > 2 ? args.number(2) : length;
    if (to > length || from > to) {
      throw new TemplateException("error calling slice: index out of range: " + from + ":" + to);
    }
    return value instanceof Sequence items
        ? Tree.of(items.items().subList(from, to))
        : Tree.of(value.text().substring(from, to));
  }

  private static boolean isOneOf(Tree value, List<Tree> others) {
    return others.stream().anyMatch(candidate -> compare(value, candidate) == 0);
  }

  private static int compareArguments(Arguments args) {
    return compare(args.at(0), args.at(1));
  }

  private static int compare(Tree left, Tree right) {
    return isNumber(left) && isNumber(right)
        ? new BigDecimal(left.text()).compareTo(new BigDecimal(right.text()))
        : GoValues.format(left).compareTo(GoValues.format(right));
  }

  private static boolean isNumber(Tree value) {
    return value instanceof Scalar scalar && scalar.isNumber();
  }
}
