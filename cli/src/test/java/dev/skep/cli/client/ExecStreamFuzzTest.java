package dev.skep.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.List;

/** Fuzzes the output frames of an exec instance, which managers relay from a worker unchanged. */
class ExecStreamFuzzTest implements FuzzTarget {
  private static final int HEADER_BYTES = 8;

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.utf8("\1\0\0\0\0\0\0\3out" + "\2\0\0\0\0\0\0\3err" + "\1\0\0\0\0\0\0\0");
  }

  @Override
  public boolean check(byte[] input) throws IOException {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    try {
      StreamDemultiplexer.copy(new ByteArrayInputStream(input), output, output);
    } catch (EOFException e) {
      return false;
    }
    // All other bytes belong to headers.
    assertThat(input.length - output.size()).isNotNegative();
    assertThat((input.length - output.size()) % HEADER_BYTES).isZero();
    return true;
  }
}
