package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Read;
import dev.skep.server.e2e.chaos.Event.Write;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** No acknowledged row is lost, unless the operator agreed to it. */
final class LedgerCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    Ledger ledger = new Ledger(history);
    Set<Write> reported = new HashSet<>();
    List<Violation> violations = new ArrayList<>();
    for (Read read : history.all(Read.class)) {
      List<Write> lost = new ArrayList<>(ledger.missingFrom(read));
      lost.removeIf(reported::contains);
      if (reported.addAll(lost)) {
        violations.add(new Violation(read.start(), "a read lacks " + Ledger.describe(lost)));
      }
    }
    return violations;
  }
}
