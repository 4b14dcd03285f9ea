package dev.skep.api.model;

import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;

/**
 * A commit in a Git repository. The author and subject are untrusted, so they are reduced to one
 * short line without control characters.
 *
 * @param id the full hexadecimal commit ID
 * @param author the author's name and email address, or empty if the commit could not be read
 * @param subject the first line of the commit message, or empty if the commit could not be read
 */
public record GitCommit(String id, String author, String subject) {
  private static final int MAX_TEXT_LENGTH = 120;
  private static final int SHORT_ID_LENGTH = 7;

  public GitCommit {
    author = Strings.storedLine(Immutable.string(author), MAX_TEXT_LENGTH);
    subject = Strings.storedLine(Immutable.string(subject), MAX_TEXT_LENGTH);
  }

  /** Returns the abbreviated commit ID. */
  public String shortId() {
    return abbreviate(id);
  }

  /** Abbreviates a commit ID as Git does by default. */
  public static String abbreviate(String id) {
    return id.substring(0, Math.min(SHORT_ID_LENGTH, id.length()));
  }
}
