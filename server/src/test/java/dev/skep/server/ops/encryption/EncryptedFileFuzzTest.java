package dev.skep.server.ops.encryption;

import dev.skep.api.Bytes;
import dev.skep.api.fuzz.FuzzTarget;
import dev.skep.api.value.EncryptedFormat;
import java.util.List;

/** Fuzzes the age and SOPS files that manifests use as secrets. */
class EncryptedFileFuzzTest implements FuzzTarget {

  @Override
  public List<byte[]> seeds() throws Exception {
    return List.of(
        Fixtures.encrypt(Fixtures.PASSWORD, Fixtures.KEY),
        Fixtures.bytes("all.yaml"),
        Fixtures.bytes("mac-only.yaml"),
        Fixtures.bytes("all.json"),
        Fixtures.bytes("all.bin"),
        Fixtures.bytes("all.env"),
        Fixtures.bytes("mac-only.env"));
  }

  @Override
  public boolean check(byte[] input) {
    if (EncryptedFormat.of(Bytes.of(input)).isEmpty()) {
      return false;
    }
    try {
      return Fixtures.decrypt(input).length > 0;
    } catch (DecryptionException e) {
      FuzzTarget.assertOmits(e, Fixtures.PASSWORD);
      return false;
    }
  }
}
