package dev.skep.admission.service;

import dev.skep.api.Id;
import java.util.List;
import java.util.function.Predicate;

/**
 * Generates a name for a service that was created without one. A name consists of an adjective and
 * the surname of a beekeeper or bee researcher.
 */
final class NameGenerator {
  private static final List<String> ADJECTIVES =
      List.of(
          "amber",
          "brisk",
          "busy",
          "calm",
          "clever",
          "drowsy",
          "eager",
          "fuzzy",
          "gentle",
          "golden",
          "humming",
          "keen",
          "lively",
          "merry",
          "nimble",
          "patient",
          "quiet",
          "sunny",
          "sweet",
          "tireless",
          "velvet",
          "warm",
          "wild",
          "zesty");

  private static final List<String> SURNAMES =
      List.of(
          "aristotle",
          "butler",
          "dadant",
          "doolittle",
          "dzierzon",
          "frisch",
          "gould",
          "hruschka",
          "huber",
          "janscha",
          "langstroth",
          "lindauer",
          "mehring",
          "miller",
          "prokopovich",
          "quinby",
          "ribbands",
          "root",
          "seeley",
          "swammerdam",
          "varro",
          "virgil",
          "warre",
          "winston");

  private NameGenerator() {}

  /**
   * Returns an unused name.
   *
   * @param seed selects the name; the same seed produces the same name
   * @param isTaken tests whether a name is already in use
   */
  static String generate(Id seed, Predicate<String> isTaken) {
    long bits = seed.high() ^ seed.low();
    String name =
        ADJECTIVES.get(Math.floorMod(bits, ADJECTIVES.size()))
            + "_"
            + SURNAMES.get(Math.floorMod(bits / ADJECTIVES.size(), SURNAMES.size()));
    String candidate = name;
    for (int next = 1; isTaken.test(candidate); next++) {
      candidate = name + next;
    }
    return candidate;
  }
}
