package dev.skep.cli.text;

import dev.skep.api.value.Quantities;
import dev.skep.api.wire.rest.QuotaView;
import dev.skep.api.wire.rest.QuotaView.Amounts;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;

/** Formats the use of quotas and of the cluster's limits. */
final class QuotaTable {
  private QuotaTable() {}

  /** Adds the section of {@code skep describe}, unless there are no quotas. */
  static void describe(List<QuotaView> quotas, LineBuilder out) {
    if (quotas.isEmpty()) {
      return;
    }
    TextTable table = TextTable.of("OWNER", "TASKS", "RESERVED CPUS", "RESERVED MEMORY", "STORED");
    for (QuotaView quota : quotas) {
      table.addRow(
          quota.owner(),
          cell(quota, Amounts::tasks, String::valueOf),
          cell(quota, Amounts::nanoCpus, Quantities::cpus),
          cell(quota, Amounts::memoryBytes, Quantities::bytes),
          cell(quota, Amounts::storedBytes, Quantities::bytes));
    }
    out.add("\nUsage (used/limit):");
    out.add(table.toString().stripTrailing());
  }

  /** Returns the use of each limit on one line, for example {@code tasks=3/50,stored=9KiB/8MiB}. */
  static String summary(QuotaView quota) {
    Amounts limit = quota.limit();
    return "tasks="
        + cell(quota, Amounts::tasks, String::valueOf)
        + (limit.nanoCpus() == 0 ? "" : ",cpus=" + cell(quota, Amounts::nanoCpus, Quantities::cpus))
        + (limit.memoryBytes() == 0
            ? ""
            : ",memory=" + cell(quota, Amounts::memoryBytes, Quantities::bytes))
        + ",stored="
        + cell(quota, Amounts::storedBytes, Quantities::bytes);
  }

  private static String cell(
      QuotaView quota, ToLongFunction<Amounts> amount, LongFunction<String> format) {
    long limit = amount.applyAsLong(quota.limit());
    return format.apply(amount.applyAsLong(quota.used()))
        + (limit == 0 ? "" : "/" + format.apply(limit));
  }
}
