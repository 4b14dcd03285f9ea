package dev.skep.store.atomix.snapshot.files;

import java.io.IOException;
import java.io.OutputStream;

/**
 * An immutable point-in-time view of the state. Any thread can serialize it while the live state
 * continues to change.
 */
@FunctionalInterface
public interface StateSnapshot {
  /**
   * Serializes the state deterministically, so that equal states produce identical bytes. Does not
   * close the stream.
   */
  void writeTo(OutputStream out) throws IOException;
}
