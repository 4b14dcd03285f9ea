package dev.skep.cli.command.base;

import dev.skep.api.intent.DesiredPayload;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;

/** Reads the small files that options and arguments name. */
public final class InputFiles {
  private InputFiles() {}

  /**
   * Reads a file that is not empty and smaller than a secret's size limit.
   *
   * @param file a path, or {@code -} for standard input
   * @param option names the file in errors. The path is omitted, because users sometimes pass a
   *     credential in its place.
   * @throws CliException if the file cannot be read, is empty or is too large
   */
  public static byte[] read(Invocation invocation, String option, String file) {
    try (InputStream in =
        file.equals("-")
            ? invocation.in()
            : Files.newInputStream(invocation.directory().resolve(file))) {
      byte[] content = in.readNBytes(DesiredPayload.MAX_SECRET_BYTES);
      if (content.length == 0 || content.length == DesiredPayload.MAX_SECRET_BYTES) {
        throw CliException.failed(
            option
                + ": the file must be larger than 0 and less than "
                + DesiredPayload.MAX_SECRET_BYTES
                + " bytes");
      }
      return content;
    } catch (IOException e) {
      throw CliException.failed(
          option
              + ": cannot read the file; specify the path of a readable file, or - for standard input");
    }
  }

  /** Like {@link #read}, but returns stripped text, or an empty string if no file is specified. */
  public static String readText(Invocation invocation, String option, String file) {
    String text =
        file.isEmpty()
            ? ""
            : new String(read(invocation, option, file), StandardCharsets.UTF_8).strip();
    if (text.isEmpty() && !file.isEmpty()) {
      throw CliException.failed(option + ": the file contains only whitespace");
    }
    return text;
  }
}
