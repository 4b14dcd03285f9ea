package dev.skep.admission.diff;

import dev.skep.api.value.ImageName;
import dev.skep.api.wire.compose.ComposeValues;

/** Formats an image change for display. The digest is shown only if the tag is unchanged. */
final class ImageChangeFormatter {
  private ImageChangeFormatter() {}

  /**
   * Returns the change with both image references formatted for display. Empty values remain empty.
   */
  static FieldChange of(FieldChange change) {
    ImageName before = ImageName.of(change.before());
    ImageName after = ImageName.of(change.after());
    boolean sameTag = before.hasTag() && before.tagged().equals(after.tagged());
    String digestNote = before.isPinned() ? "new " : "";
    return new FieldChange(
        change.path(),
        sameTag ? before.tagged() + digestSuffix(before, "") : before.displayName(),
        sameTag ? after.tagged() + digestSuffix(after, digestNote) : after.displayName(),
        change.setBy());
  }

  private static String digestSuffix(ImageName image, String note) {
    if (!image.isPinned()) {
      return " (not pinned to a digest)";
    }
    String digest = image.digest().substring(image.digest().indexOf(':') + 1);
    return " (" + note + ComposeValues.digest(digest) + ")";
  }
}
