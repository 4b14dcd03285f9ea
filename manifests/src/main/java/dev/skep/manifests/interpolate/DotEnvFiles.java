package dev.skep.manifests.interpolate;

import dev.skep.api.intent.Problem;
import dev.skep.api.intent.Problem.Severity;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.input.IsDirectoryException;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.values.InvalidValueException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * An environment that reads the {@code .env} file of each project once, as {@code docker compose}
 * does. Not thread-safe.
 */
public final class DotEnvFiles implements Environment {
  /** The name of the file. */
  public static final String NAME = ".env";

  /**
   * Maximum total length of the names, values and warnings of all files, in characters. They stay
   * in memory, and a small file can expand to long values.
   */
  private static final long MAX_CHARACTERS = 16_000_000;

  private final Environment variables;
  private final ReferencedFiles files;
  private final Consumer<String> onRead;
  private final Map<String, Content> contents = new HashMap<>();
  private long characters;

  private record Content(Environment variables, List<Problem> problems) {}

  /**
   * Creates an environment that has read no file yet.
   *
   * @param variables the variables that take precedence over those of the files
   * @param onRead receives the absolute path of each file that exists, when it is first read
   */
  public DotEnvFiles(Environment variables, ReferencedFiles files, Consumer<String> onRead) {
    this.variables = variables;
    this.files = files;
    this.onRead = onRead;
  }

  /** Returns whether an absolute Unix path is that of a {@code .env} file. */
  public static boolean isDotEnv(String path) {
    return path.endsWith("/" + NAME);
  }

  @Override
  public Optional<String> lookup(String name) {
    return variables.lookup(name);
  }

  @Override
  public Environment dotEnv(String directory, Consumer<Problem> problems) {
    Content content = contents.computeIfAbsent(directory, this::read);
    content.problems().forEach(problems);
    return content.variables();
  }

  private Content read(String directory) {
    FileContext context = new FileContext(directory, variables, files);
    String path = context.absoluteWithoutHome(NAME);
    List<Problem> problems = new ArrayList<>();
    Map<String, String> values = Map.of();
    try {
      values = DotEnv.parse(path, context.readEnvFile(path), variables, problems::add);
      onRead.accept(path);
    } catch (NoSuchFileException | IsDirectoryException _) {
      // The file is optional. Python projects often have a directory of this name.
    } catch (IOException e) {
      problems.add(new Problem(Severity.ERROR, path, 0, 0, "cannot be read: " + e.getMessage()));
    } catch (InvalidValueException e) {
      problems.add(new Problem(Severity.ERROR, path, 0, 0, e.problem()));
    }
    values.forEach((name, value) -> characters += name.length() + value.length());
    problems.forEach(problem -> characters += problem.message().length());
    if (characters > MAX_CHARACTERS) {
      String message =
          "the .env files expand to more than %s characters in total; remove unused variables"
              .formatted(MAX_CHARACTERS);
      return new Content(
          Environment.of(Map.of()), List.of(new Problem(Severity.ERROR, path, 0, 0, message)));
    }
    return new Content(Environment.of(values), problems);
  }
}
