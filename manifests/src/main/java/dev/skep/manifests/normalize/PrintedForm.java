package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.regex.Pattern;

/**
 * Simulates printing a file with {@code docker stack config} and parsing the output. This round
 * trip is lossy: the CLI's YAML library writes a multi-line string as a block scalar and drops its
 * first line if that line is empty.
 */
public final class PrintedForm {
  /**
   * Matches strings that are not written as block scalars because they contain trailing spaces or
   * control characters.
   */
  private static final Pattern NO_BLOCK = Pattern.compile(" \\n| \\z|[\\p{Cntrl}&&[^\\n\\t]]");

  private PrintedForm() {}

  /** Returns the canonical form as it would be after printing and parsing it again. */
  public static Mapping of(Mapping canonical) {
    return canonical.mapValues((_, value) -> printed(value));
  }

  private static Tree printed(Tree tree) {
    return switch (tree) {
      case Mapping mapping -> of(mapping);
      case Sequence sequence -> sequence.mapItems(PrintedForm::printed);
      case Scalar scalar ->
          scalar.type() == Type.STRING
                  && scalar.text().startsWith("\n")
                  && !NO_BLOCK.matcher(scalar.text()).find()
              ? Scalar.text(scalar.position(), scalar.text().substring(1))
              : scalar;
    };
  }
}
