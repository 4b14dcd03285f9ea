package dev.skep.server.e2e.chaos;

import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** An immutable set of row numbers. */
record Rows(List<Range> ranges) {
  private static final Pattern RANGE = Pattern.compile("\\[(\\d+),(\\d+)\\)");
  private static final Pattern MULTIRANGE = Pattern.compile("rows=\\{[\\d,\\[)]*}");

  /** The query that prints the ledger for {@link #parse}. Ranges keep the output short. */
  static final String QUERY =
      "select 'rows=' || coalesce(range_agg(int4range(n, n + 1)), '{}')::text from ledger";

  /** The numbers from {@code first} up to, but not including, {@code limit}. */
  record Range(int first, int limit) {}

  /** Finds the result of {@link #QUERY} in a program's output, such as {@code rows={[1,4)}}. */
  static Optional<Rows> parse(String output) {
    return MULTIRANGE
        .matcher(output)
        .results()
        .findFirst()
        .map(found ->
            new Rows(
                RANGE
                    .matcher(found.group())
                    .results()
                    .map(range ->
                        new Range(
                            Integer.parseInt(range.group(1)), Integer.parseInt(range.group(2))))
                    .toList()));
  }

  BitSet toBits() {
    BitSet bits = new BitSet();
    ranges.forEach(range -> bits.set(range.first(), range.limit()));
    return bits;
  }
}
