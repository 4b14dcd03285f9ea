package dev.skep.manifests.input;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;

/**
 * The name and content of a manifest file.
 *
 * @param name the file name as the user specified it, or {@code -} for standard input; used in
 *     error messages
 * @param text the file content
 */
public record Source(String name, String text) implements InputFile {
  /**
   * Replacement for bytes that are invalid in the file's encoding. YAML does not allow this
   * character, so the parser reports it with its position.
   */
  static final char UNDECODABLE = '\uFFFF';

  /**
   * Decodes a file as UTF-8, or as UTF-16 if it starts with a UTF-16 byte order mark. Undecodable
   * bytes are reported with their position later, when the manifest is parsed.
   */
  public static Source decode(String name, byte[] bytes) {
    Charset charset = charsetOf(bytes);
    try {
      return new Source(
          name,
          charset
              .newDecoder()
              .onMalformedInput(CodingErrorAction.REPLACE)
              .onUnmappableCharacter(CodingErrorAction.REPLACE)
              .replaceWith(String.valueOf(UNDECODABLE))
              .decode(ByteBuffer.wrap(bytes))
              .toString());
    } catch (CharacterCodingException e) {
      throw new IllegalStateException(
          "unexpected decoding error: the decoder is configured to replace invalid input", e);
    }
  }

  private static Charset charsetOf(byte[] bytes) {
    if (bytes.length >= 2 && (bytes[0] & 0xFF) == 0xFE && (bytes[1] & 0xFF) == 0xFF) {
      return StandardCharsets.UTF_16BE;
    }
    if (bytes.length >= 2 && (bytes[0] & 0xFF) == 0xFF && (bytes[1] & 0xFF) == 0xFE) {
      return StandardCharsets.UTF_16LE;
    }
    return StandardCharsets.UTF_8;
  }
}
