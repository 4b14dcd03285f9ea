package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.SealedValue;
import dev.skep.server.cluster.store.Decryptor;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;

/** Supplies payloads from a function, and treats each sealed value as its own plain text. */
record FakeDecryptor(Function<PayloadVersion, Bytes> payloads) implements Decryptor {

  static SealedValue seal(String text) {
    return new SealedValue(new Id(0, 0), Bytes.EMPTY, Bytes.EMPTY, Bytes.utf8(text));
  }

  @Override
  public Bytes decrypt(PayloadVersion version) {
    return payloads.apply(version);
  }

  @Override
  public String decryptString(SealedValue value) {
    return new String(value.ciphertext().toArray(), StandardCharsets.UTF_8);
  }
}
