package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The known state of the image tag that a service follows. A change of the service's image resets
 * all fields except {@code rolledBack}.
 *
 * @param digest the digest to which the tag has moved, or empty if it is not known to have moved
 * @param sameAs the service's own or a rolled-back digest that has the same images for its nodes as
 *     {@code digest}, or empty
 * @param since when a check first found these images, or null without a digest
 * @param problem why the tag cannot be checked or the update was rejected, or empty
 * @param rolledBack the latest digests that a rollback or a manual change replaced, oldest first
 */
@Withers
public record TagStatus(
    String digest, String sameAs, @Nullable Instant since, String problem, List<String> rolledBack)
    implements TagStatusBuilder.With {
  /** The status of a service that runs the digest of its tag. */
  public static final TagStatus NONE = new TagStatus("", "", null, "", List.of());

  private static final int MAX_ROLLED_BACK = 5;
  private static final int MAX_PROBLEM_LENGTH = 500;

  public TagStatus {
    digest = Immutable.string(digest);
    sameAs = Immutable.string(sameAs);
    problem = Strings.storedLine(Immutable.string(problem), MAX_PROBLEM_LENGTH);
    rolledBack = Immutable.list(rolledBack);
  }

  /** Returns the status after a service has changed from one revision to the next. */
  public TagStatus after(ServiceRevision previous, ServiceRevision next) {
    ImageName before = previous.spec().image();
    ImageName after = next.spec().image();
    if (before.equals(after) && next.spec().followsTag()) {
      return this;
    }
    List<String> left = new ArrayList<>(rolledBack);
    left.remove(after.digest());
    if (previous.spec().followsTag()
        && before.isPinned()
        && !before.equals(after)
        && !ServiceRevision.Cause.advancesImage(next.cause())) {
      left.add(before.digest());
    }
    return NONE.withRolledBack(
        left.subList(Math.max(0, left.size() - MAX_ROLLED_BACK), left.size()));
  }

  /** Returns whether a digest, or one with the same images, has been rolled back. */
  public boolean wasRolledBack(String candidate) {
    return rolledBack.contains(candidate)
        || (candidate.equals(digest) && rolledBack.contains(sameAs));
  }
}
