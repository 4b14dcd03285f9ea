package dev.skep.cli.client;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Function;

/** Converts read errors, so that the caller of a copy can distinguish them from write errors. */
final class UncheckedInputStream extends FilterInputStream {
  private final Function<IOException, RuntimeException> converter;

  UncheckedInputStream(InputStream source, Function<IOException, RuntimeException> converter) {
    super(source);
    this.converter = converter;
  }

  @Override
  public int read() {
    try {
      return in.read();
    } catch (IOException e) {
      throw converter.apply(e);
    }
  }

  @Override
  public int read(byte[] target, int offset, int length) {
    try {
      return in.read(target, offset, length);
    } catch (IOException e) {
      throw converter.apply(e);
    }
  }
}
