package dev.skep.api;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A 128-bit identifier in Docker Swarm's format: 25 lowercase base-36 characters.
 *
 * <p>Every 128-bit value fits in 25 characters. Smaller values are padded with leading zeros, so
 * the strings sort in the same order as the unsigned values.
 *
 * @param high the upper 64 bits
 * @param low the lower 64 bits
 */
public record Id(long high, long low) implements Comparable<Id> {
  /** Number of characters in the string representation of an ID. */
  public static final int TEXT_LENGTH = 25;

  private static final int RADIX = 36;

  /**
   * Number of digits formatted per division. It is small enough that the value of a digit group
   * multiplied by 2^32 fits in a long.
   */
  private static final int DIGITS_PER_GROUP = 5;

  private static final long GROUP_RADIX = 36 * 36 * 36 * 36 * 36;

  /**
   * Parses the string representation of an ID.
   *
   * @throws IllegalArgumentException if the string is not 25 base-36 characters or its value
   *     exceeds 128 bits
   */
  @JsonCreator
  public static Id parse(String text) {
    if (text.length() != TEXT_LENGTH) {
      throw new IllegalArgumentException(
          "invalid ID: expected %s base-36 characters, got %s: %s"
              .formatted(TEXT_LENGTH, text.length(), text));
    }
    BigInteger value = new BigInteger(text, RADIX);
    if (value.signum() < 0 || value.bitLength() > Long.SIZE * 2) {
      throw new IllegalArgumentException("invalid ID: value exceeds 128 bits: " + text);
    }
    return new Id(value.shiftRight(Long.SIZE).longValue(), value.longValue());
  }

  /** Parses an ID. Returns empty if the string is invalid. */
  public static Optional<Id> tryParse(String text) {
    try {
      return Optional.of(parse(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Generates a random ID with the given generator. */
  public static Id random(RandomGenerator random) {
    return new Id(random.nextLong(), random.nextLong());
  }

  /**
   * Derives an ID deterministically from its inputs. Planners use this method because they are pure
   * functions and cannot use random numbers. Identical inputs always produce the same ID, so
   * applying a plan twice is harmless.
   *
   * @param parent the ID of the parent object
   * @param purpose a label that prevents collisions between different uses of the same parent
   * @param numbers values that make this ID unique, such as a slot number and a revision
   */
  public static Id derive(Id parent, String purpose, long... numbers) {
    byte[] text = purpose.getBytes(StandardCharsets.UTF_8);
    ByteBuffer input =
        ByteBuffer.allocate(Long.BYTES * (2 + numbers.length) + text.length)
            .putLong(parent.high)
            .putLong(parent.low);
    for (long number : numbers) {
      input.putLong(number);
    }
    ByteBuffer digest = ByteBuffer.wrap(sha256(input.put(text).array()));
    return new Id(digest.getLong(), digest.getLong());
  }

  private static byte[] sha256(byte[] input) {
    try {
      return MessageDigest.getInstance("SHA-256").digest(input);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available on this Java platform", e);
    }
  }

  @Override
  public int compareTo(Id other) {
    int upper = Long.compareUnsigned(high, other.high);
    return upper != 0 ? upper : Long.compareUnsigned(low, other.low);
  }

  /**
   * Compares by value. This method is written by hand for speed because every map lookup calls it.
   */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Id id && low == id.low && high == id.high;
  }

  @Override
  public int hashCode() {
    // IDs are already uniformly distributed. XOR folding preserves that and keeps the persistent
    // maps shallow.
    long folded = high ^ low;
    return (int) (folded ^ (folded >>> 32));
  }

  @Override
  @JsonValue
  public String toString() {
    // Log output, snapshots, and string-keyed maps format millions of IDs, and BigInteger is ten
    // times slower.
    long[] limbs = {
      high >>> Integer.SIZE, Integer.toUnsignedLong((int) high),
      low >>> Integer.SIZE, Integer.toUnsignedLong((int) low)
    };
    byte[] text = new byte[TEXT_LENGTH];
    for (int end = TEXT_LENGTH; end > 0; end -= DIGITS_PER_GROUP) {
      long group = divide(limbs);
      for (int i = end - 1; i >= end - DIGITS_PER_GROUP; i--) {
        text[i] = (byte) Character.forDigit((int) (group % RADIX), RADIX);
        group /= RADIX;
      }
    }
    return new String(text, StandardCharsets.ISO_8859_1);
  }

  /**
   * Divides a number, given as base-2^32 digits, by {@link #GROUP_RADIX} in place and returns the
   * remainder.
   */
  private static long divide(long[] limbs) {
    long remainder = 0;
    for (int i = 0; i < limbs.length; i++) {
      long part = remainder << Integer.SIZE | limbs[i];
      limbs[i] = part / GROUP_RADIX;
      remainder = part % GROUP_RADIX;
    }
    return remainder;
  }
}
