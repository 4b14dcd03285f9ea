package dev.skep.admission.images;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.TagStatus;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of checking the tag of one {@link TagGroup}.
 *
 * @param images the image of each member before the check, by service ID. The result does not apply
 *     to a group that has changed since.
 * @param digest the digest of the tag, or empty if the check has failed
 * @param equivalents the known digests whose images for the group's nodes are those of {@code
 *     digest}, including that one
 * @param problem why the check has failed or the update was rejected, or empty
 */
public record TagObservation(
    String tag, Map<Id, String> images, String digest, Set<String> equivalents, String problem) {
  public TagObservation {
    images = Map.copyOf(images);
    equivalents = Set.copyOf(equivalents);
  }

  /** Returns the result of a successful check. */
  public static TagObservation of(TagGroup group, String digest, Set<String> equivalents) {
    return new TagObservation(group.tag(), imagesOf(group), digest, equivalents, "");
  }

  /** Returns the result of a failed check. */
  public static TagObservation failed(TagGroup group, String problem) {
    return of(group, "", Set.of()).withProblem(problem);
  }

  /** Returns a copy that prevents an update. */
  public TagObservation withProblem(String text) {
    return new TagObservation(tag, images, digest, equivalents, text);
  }

  private static Map<Id, String> imagesOf(TagGroup group) {
    return group.services().stream()
        .collect(Collectors.toMap(Service::id, it -> group.spec(it).image().toString()));
  }

  /** Returns whether a group still has the members and the images that were checked. */
  public boolean appliesTo(TagGroup group) {
    return images.equals(imagesOf(group));
  }

  /**
   * Returns a copy of a group in which each member has the status that follows from this result.
   */
  public TagGroup applyTo(TagGroup group, Instant now) {
    return new TagGroup(
        group.state(),
        tag,
        group.services().stream()
            .map(it -> it.withTagStatus(next(it.tagStatus(), group.spec(it).image().digest(), now)))
            .toList());
  }

  private TagStatus next(TagStatus old, String running, Instant now) {
    if (digest.isEmpty()) {
      return old.withProblem(problem);
    } else if (digest.equals(running)) {
      return TagStatus.NONE.withRolledBack(old.rolledBack());
    }
    String sameAs =
        Stream.concat(Stream.of(running), old.rolledBack().stream())
            .filter(equivalents::contains)
            .findFirst()
            .orElse("");
    Instant since = equivalents.contains(old.digest()) ? old.since() : now;
    return new TagStatus(digest, sameAs, since, problem, old.rolledBack());
  }
}
