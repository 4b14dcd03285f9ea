package dev.skep.manifests.yaml;

import dev.skep.api.wire.json.Position;
import dev.skep.manifests.yaml.YamlReader.YamlParseException;

/** Checks the length and characters of a file before it is parsed. */
final class SourceTextCheck {
  private static final int BYTE_ORDER_MARK = 0xFEFF;
  private static final int UNDECODABLE = 0xFFFF;

  private SourceTextCheck() {}

  /**
   * Rejects a file that is too long or contains characters that YAML does not allow.
   *
   * @throws YamlParseException with the position of the first invalid character
   */
  static void check(String file, String text) {
    if (text.length() > Limits.MAX_CHARACTERS) {
      throw new YamlParseException(
          Position.startOf(file),
          "the file has %s characters, but the limit is %s; move large content into config files"
              .formatted(text.length(), Limits.MAX_CHARACTERS));
    }
    int line = 1;
    int column = 1;
    for (int i = 0; i < text.length(); ) {
      int character = text.codePointAt(i);
      if (!isAllowed(character, i)) {
        throw new YamlParseException(new Position(file, line, column), errorMessage(character));
      }
      i += Character.charCount(character);
      if (character == '\n') {
        line++;
        column = 1;
      } else {
        column++;
      }
    }
  }

  /**
   * Returns whether a character is printable according to YAML 1.2, section 5.1. A byte order mark
   * is allowed only at the start.
   */
  private static boolean isAllowed(int character, int index) {
    return character >= 0x20 && character <= 0x7E
        || character == '\n'
        || character == '\r'
        || character == '\t'
        || character == 0x85
        || character >= 0xA0 && character <= 0xD7FF
        || character >= 0xE000
            && character <= 0xFFFD
            && (character != BYTE_ORDER_MARK || index == 0)
        || character >= 0x10000 && character <= 0x10FFFF;
  }

  private static String errorMessage(int character) {
    return character == UNDECODABLE
        ? "the file contains invalid UTF-8; check that it is a stack file"
        : String.format(
            "character U+%04X is not allowed in YAML; check that this is a text file", character);
  }
}
