package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Fuzzes the records of the redo log that a primary sends. */
class RedoRecordFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    try (RedoRecord record = new RedoRecord()) {
      record.write(log, RedoRecord.DATA, 8192, 4);
      record.write(log, RedoRecord.END, 0, 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return List.of(log.toByteArray());
  }

  @Override
  public boolean check(byte[] input) {
    try (RedoRecord record = new RedoRecord()) {
      record.read(new ByteArrayInputStream(input));
      assertThat(record.number()).isNotNegative();
      assertThat(record.length()).isNotNegative();
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
