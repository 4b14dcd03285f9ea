package dev.skep.cli.command.manifest;

import dev.skep.api.Bytes;
import dev.skep.api.value.ControlCharacters;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.manifests.input.Source;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Formats manifest problems like compiler diagnostics, with the position, the message, the source
 * line and a caret.
 */
public final class ProblemFormatter {
  private static final String MARGIN = "    ";

  /**
   * Maximum number of characters shown from a source line. A single line can be as long as the
   * whole file.
   */
  private static final int MAX_WIDTH = 120;

  private static final String ELLIPSIS = "…";

  /**
   * Matches manifest file names. Used to decide whether an included or extended file can be quoted
   * in an error message.
   */
  private static final Pattern MANIFEST = Pattern.compile("\\.(ya?ml|json)$");

  /** Matches the header of a Secret, whose content can be inline. */
  private static final Pattern SECRET = Pattern.compile("(?i)kind[\"']?\\s*:\\s*[\"']?Secret");

  private final Map<String, LineCursor> files = new HashMap<>();
  private final Map<String, Bytes> referenced;

  /**
   * Creates a formatter for the problems of the given files.
   *
   * @param sources the manifests
   * @param referenced the contents of referenced files, keyed by the path used in problems
   */
  public ProblemFormatter(List<Source> sources, Map<String, Bytes> referenced) {
    this.referenced = referenced;
    sources.forEach(source -> files.put(source.name(), new LineCursor(source.text())));
  }

  /** Prints the warnings of a request that has no manifests, and flushes the stream. */
  public static void printWarnings(ChangeReport report, PrintStream out) {
    printWarnings(report.warnings(), out);
  }

  /** Prints warnings that refer to no manifests, and flushes the stream. */
  public static void printWarnings(List<ManifestProblem> warnings, PrintStream out) {
    new ProblemFormatter(List.of(), Map.of()).print(warnings, out);
  }

  /** Prints the problems and flushes the stream. */
  public void print(List<ManifestProblem> problems, PrintStream out) {
    problems.forEach(problem -> out.print(format(problem)));
    out.flush();
  }

  /** Returns the formatted problem, ending with a newline. */
  String format(ManifestProblem problem) {
    String position =
        problem.line() == 0
            ? problem.file()
            : problem.file() + ":" + problem.line() + ":" + problem.column();
    String heading =
        (position.isEmpty() ? "" : position + ": ")
            + problem.severity()
            + ": "
            + ControlCharacters.escape(problem.message())
            + "\n";
    return line(problem).map(line -> heading + quote(line, problem.column())).orElse(heading);
  }

  /**
   * Returns the source line of a problem. Only manifests are quoted, because other files may be env
   * files, secrets or configs. Manifests that define a Secret are not quoted either.
   */
  private Optional<String> line(ManifestProblem problem) {
    Bytes content = referenced.get(problem.file());
    if (content != null && MANIFEST.matcher(problem.file()).find()) {
      files.computeIfAbsent(
          problem.file(), name -> new LineCursor(Source.decode(name, content.toArray()).text()));
    }
    return problem.line() == 0
        ? Optional.empty()
        : Optional.ofNullable(files.get(problem.file()))
            .filter(lines -> !lines.definesSecret)
            .flatMap(lines -> lines.get(problem.line()));
  }

  private static String quote(String line, int column) {
    int caret = Math.min(Math.max(0, column - 1), line.length());
    int start = caret < MAX_WIDTH ? 0 : caret - MAX_WIDTH / 2;
    int end = Math.min(line.length(), start + MAX_WIDTH);
    String before = (start > 0 ? ELLIPSIS : "") + printable(line.substring(start, caret));
    String after = printable(line.substring(caret, Math.max(caret, end)));
    // Preserve tabs before the caret so that it lines up with the column.
    return MARGIN
        + before
        + after
        + (end < line.length() ? ELLIPSIS : "")
        + "\n"
        + MARGIN
        + before.replaceAll("[^\\t]", " ")
        + "^\n";
  }

  /** Replaces control characters, which could move the cursor or otherwise affect the terminal. */
  private static String printable(String text) {
    return text.codePoints()
        .map(character ->
            character == '\t' || !Character.isISOControl(character) && character != 0xFFFF
                ? character
                : 0xFFFD)
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }

  /**
   * Looks up source lines by number. The last position is cached, so lookups in ascending order are
   * fast.
   */
  private static final class LineCursor {
    private final String text;
    private final boolean definesSecret;
    private int number = 1;
    private int start = 0;

    LineCursor(String text) {
      this.text = text;
      this.definesSecret = SECRET.matcher(text).find();
    }

    Optional<String> get(int lineNumber) {
      if (lineNumber < number) {
        number = 1;
        start = 0;
      }
      while (number < lineNumber) {
        int end = text.indexOf('\n', start);
        if (end < 0) {
          return Optional.empty();
        }
        start = end + 1;
        number++;
      }
      int end = text.indexOf('\n', start);
      String line = text.substring(start, end < 0 ? text.length() : end);
      return Optional.of(line.endsWith("\r") ? line.substring(0, line.length() - 1) : line);
    }
  }
}
