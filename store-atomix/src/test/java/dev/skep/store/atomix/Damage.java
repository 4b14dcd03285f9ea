package dev.skep.store.atomix;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** Kinds of file corruption that a failing disk or an operator error can cause. */
enum Damage {
  MISSING("missing"),
  EMPTY("empty"),
  HALF("truncated to half"),
  OLDER("replaced by an older copy"),
  HEAD("bytes flipped at the start"),
  MIDDLE("bytes flipped in the middle"),
  END("bytes flipped at the end"),
  ZEROS("second half zeroed");

  private static final int FLIPPED_BYTES = 4;

  private final String description;

  Damage(String description) {
    this.description = description;
  }

  /**
   * Damages a file.
   *
   * @param older the path of an earlier copy of the file, which may not exist
   * @return whether the file changed
   */
  boolean applyTo(Path file, Path older) throws IOException {
    if (this == MISSING) {
      Files.delete(file);
      return true;
    }
    byte[] before = Files.readAllBytes(file);
    byte[] after =
        this == OLDER && Files.exists(older) ? Files.readAllBytes(older) : damagedContent(before);
    Files.write(file, after);
    return !Arrays.equals(before, after);
  }

  private byte[] damagedContent(byte[] before) {
    // Files are preallocated beyond their content, and damage to the unused part has no effect.
    int used = before.length;
    while (used > 0 && before[used - 1] == 0) {
      used--;
    }
    return switch (this) {
      case MISSING, EMPTY -> new byte[0];
      case HALF -> Arrays.copyOf(before, used / 2);
      case OLDER -> before;
      case HEAD -> flipped(before, 0);
      case MIDDLE -> flipped(before, used / 2);
      case END -> flipped(before, used - FLIPPED_BYTES);
      case ZEROS -> Arrays.copyOf(Arrays.copyOf(before, used / 2), before.length);
    };
  }

  private static byte[] flipped(byte[] before, int offset) {
    byte[] after = before.clone();
    for (int i = Math.max(offset, 0); i < Math.min(offset + FLIPPED_BYTES, after.length); i++) {
      after[i] ^= 0x5a;
    }
    return after;
  }

  @Override
  public String toString() {
    return description;
  }
}
