package dev.skep.agent.images;

import dev.skep.agent.runtime.ImageStore.StoredImage;
import dev.skep.api.value.ImageName;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A plan for image garbage collection.
 *
 * @param toRemove the images to remove, in order
 */
public record ImageGcPlan(List<StoredImage> toRemove) {
  private record Candidate(StoredImage image, Instant lastUsed) {}

  /**
   * Selects images in least recently used order until their sizes add up to the required space.
   * Because images share layers, this may free less than expected, in which case a later plan
   * removes more.
   *
   * @param pulled the last-used time of each image that skep pulled, keyed by the image name in the
   *     service spec
   * @param unneeded the pulled images that the cluster no longer needs
   * @param bytesToFree the number of bytes to free
   */
  public static ImageGcPlan of(
      Map<String, Instant> pulled,
      Set<String> unneeded,
      List<StoredImage> stored,
      long bytesToFree) {
    List<Candidate> candidates = new ArrayList<>();
    for (StoredImage image : stored) {
      List<String> names = pulled.keySet().stream().filter(name -> refersTo(name, image)).toList();
      if (!names.isEmpty() && isRemovable(image, names, unneeded)) {
        Instant lastUsed = names.stream().map(pulled::get).max(Instant::compareTo).orElseThrow();
        candidates.add(new Candidate(image, lastUsed));
      }
    }
    candidates.sort(
        Comparator.comparing(Candidate::lastUsed).thenComparing(entry -> entry.image().id()));
    List<StoredImage> toRemove = new ArrayList<>();
    long remaining = bytesToFree;
    for (Candidate candidate : candidates) {
      if (remaining > 0) {
        toRemove.add(candidate.image());
        remaining -= candidate.image().bytes();
      }
    }
    return new ImageGcPlan(List.copyOf(toRemove));
  }

  /** Returns the image names that no longer refer to a stored image. */
  public static Set<String> findDeleted(Set<String> pulled, List<StoredImage> stored) {
    return pulled.stream()
        .filter(name -> stored.stream().noneMatch(image -> refersTo(name, image)))
        .collect(Collectors.toSet());
  }

  /**
   * Returns whether an image can be removed. An image that has a name not created by skep is kept,
   * because a user tagged or pulled it.
   */
  private static boolean isRemovable(StoredImage image, List<String> names, Set<String> unneeded) {
    return !image.inUse() && unneeded.containsAll(names) && accountsForAll(names, image);
  }

  /** Returns whether skep pulled an image, and it has no other name. */
  public static boolean hasOnlyPulledNames(StoredImage image, Set<String> pulled) {
    List<String> names = pulled.stream().filter(name -> refersTo(name, image)).toList();
    return !names.isEmpty() && accountsForAll(names, image);
  }

  private static boolean accountsForAll(List<String> names, StoredImage image) {
    return image.names().stream()
        .allMatch(listedName -> names.stream().anyMatch(name -> accountsFor(name, listedName)));
  }

  /** Returns whether a name from a service spec identifies a stored image. */
  public static boolean refersTo(String name, StoredImage image) {
    return image.names().contains(ImageName.of(name).normalized());
  }

  /**
   * Returns whether pulling {@code name} would have created the given image reference. Pulling by
   * tag also adds a digest reference, but pulling by digest adds no tag.
   */
  private static boolean accountsFor(String name, String listedName) {
    ImageName desired = ImageName.of(ImageName.of(name).normalized());
    ImageName listed = ImageName.of(listedName);
    return listed.isPinned()
        ? listed.repository().equals(desired.repository())
        : desired.toString().equals(listedName);
  }
}
