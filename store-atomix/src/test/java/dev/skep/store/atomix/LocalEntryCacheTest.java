package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Transaction;
import dev.skep.api.wire.codec.StoreCodec;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class LocalEntryCacheTest {
  private static LogEntry entry(String id) {
    return new LogEntry(Transaction.of(Id.parse(id), List.of()), Instant.EPOCH);
  }

  @Test
  void decodesOnlyEntriesThatWereNotEncodedLocally() {
    LocalEntryCache entries = new LocalEntryCache();
    LogEntry local = entry("1".repeat(25));
    LogEntry remote = entry("2".repeat(25));
    byte[] encoded = StoreCodec.encode(local);
    entries.add(encoded, local);

    assertThat(entries.read(encoded.clone())).isSameAs(local);
    assertThat(entries.read(StoreCodec.encode(remote))).isEqualTo(remote).isNotSameAs(remote);

    entries.remove(encoded);
    assertThat(entries.read(encoded)).isEqualTo(local).isNotSameAs(local);
  }
}
