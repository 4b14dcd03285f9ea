package dev.skep.manifests.yaml;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.events.DocumentStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/** Parses the YAML files of one stack. */
public final class YamlReader {
  private final Problems problems;
  private final SizeBudget budget = new SizeBudget();

  /**
   * Creates a reader. All files that it reads share one size budget.
   *
   * @param problems receives one error for each file that cannot be parsed
   */
  public YamlReader(Problems problems) {
    this.problems = problems;
  }

  /**
   * Parses the first document of a file, which must be a mapping.
   *
   * @param file the file name to use in source positions
   * @param text the file content
   * @return the mapping, or empty if the file cannot be parsed
   */
  public Optional<Mapping> read(String file, String text) {
    return read(file, text, Optional.empty());
  }

  /**
   * Parses all documents of a file, each of which must be a mapping. Empty documents are skipped,
   * and {@link Overrides} are not returned.
   *
   * @return the documents, or empty if any of them cannot be parsed
   */
  public Optional<List<Mapping>> readAll(String file, String text) {
    return parseOrReport(file, text, () -> parseAll(file, text));
  }

  /**
   * A parsed file together with its overrides of earlier files.
   *
   * @param mapping the content, without the keys that it resets
   * @param overrides the keys that it resets or replaces in earlier files
   */
  public record Document(Mapping mapping, Overrides overrides) {}

  /**
   * Parses the first document of a file, which must be a mapping and may contain {@link Overrides}
   * tags.
   */
  public Optional<Document> readWithOverrides(String file, String text) {
    Overrides overrides = new Overrides();
    return read(file, text, Optional.of(overrides))
        .map(mapping -> new Document(overrides.removeResetKeys(mapping), overrides));
  }

  private Optional<Mapping> read(String file, String text, Optional<Overrides> overrides) {
    return parseOrReport(file, text, () -> parse(file, text, overrides));
  }

  private <T> Optional<T> parseOrReport(String file, String text, Supplier<T> parser) {
    try {
      SourceTextCheck.check(file, text);
      return Optional.of(parser.get());
    } catch (YamlParseException e) {
      problems.error(e.at, e.problem);
    } catch (MarkedYamlEngineException e) {
      problems.error(
          e.getProblemMark()
              .or(e::getContextMark)
              .map(mark -> new Position(file, mark.getLine() + 1, mark.getColumn() + 1))
              .orElse(Position.startOf(file)),
          YamlErrorMessages.describe(e));
    } catch (YamlEngineException e) {
      problems.error(Position.startOf(file), "invalid YAML: " + e.getMessage());
    }
    return Optional.empty();
  }

  private List<Mapping> parseAll(String file, String text) {
    Iterator<Event> events = events(file, text);
    List<Mapping> documents = new ArrayList<>();
    while (events.next() instanceof DocumentStartEvent) {
      Overrides overrides = new Overrides();
      switch (new TreeBuilder(file, events, budget, Optional.of(overrides)).build()) {
        case Mapping mapping -> documents.add(overrides.removeResetKeys(mapping));
        case Scalar scalar when scalar.isNull() -> {}
        case Tree other -> throw notAMapping(other);
      }
      events.next(); // Skip the document end event.
    }
    return documents;
  }

  private static Iterator<Event> events(String file, String text) {
    LoadSettings settings =
        LoadSettings.builder()
            .setLabel(file)
            .setUseMarks(true)
            .setParseComments(false)
            .setCodePointLimit(Limits.MAX_CHARACTERS)
            .build();
    Iterator<Event> events = new Parse(settings).parseString(text).iterator();
    events.next(); // Skip the stream start event.
    return events;
  }

  private static YamlParseException notAMapping(Tree tree) {
    return new YamlParseException(
        tree.position(),
        "the file contains "
            + tree.kindName()
            + " instead of a mapping with keys such as 'services:'; check that it is a stack file");
  }

  private Mapping parse(String file, String text, Optional<Overrides> overrides) {
    Iterator<Event> events = events(file, text);
    Event start = events.next();
    if (!(start instanceof DocumentStartEvent)) {
      throw new YamlParseException(
          Position.startOf(file), "the file is empty; a stack file requires at least 'services:'");
    }
    Tree tree = new TreeBuilder(file, events, budget, overrides).build();
    if (!(tree instanceof Mapping mapping)) {
      throw notAMapping(tree);
    }
    events.next(); // Skip the document end event.
    try {
      warnAboutExtraDocuments(file, events);
    } catch (MarkedYamlEngineException e) {
      // The Docker CLI ignores everything after the first document.
      if (overrides.isPresent()) {
        throw e;
      }
    }
    return mapping;
  }

  private void warnAboutExtraDocuments(String file, Iterator<Event> events) {
    Event next = events.next();
    if (next instanceof DocumentStartEvent) {
      problems.warning(
          TreeBuilder.positionOf(file, next),
          "only the first document in a file is read; move the content after '---' to a separate"
              + " file");
    }
  }

  /**
   * Signals a parse error. It unwinds the recursive parser and is always caught within this
   * package.
   */
  static final class YamlParseException extends RuntimeException {
    final transient Position at;
    final String problem;

    YamlParseException(Position at, String problem) {
      super(problem, null, false, false);
      this.at = at;
      this.problem = problem;
    }
  }
}
