package dev.skep.server.cluster.pki;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import java.security.KeyPair;
import java.security.interfaces.ECPublicKey;
import java.util.List;

/** Fuzzes the certificate signing requests of joining and renewing nodes, as PEM and as DER. */
class SigningRequestFuzzTest implements FuzzTarget {
  private static final String TYPE = "CERTIFICATE REQUEST";
  private static final byte DER_SEQUENCE = 0x30;

  private final KeyPair keys = EcKeys.generate();

  @Override
  public List<byte[]> seeds() {
    String pem = SigningRequest.pem(keys);
    return List.of(pem.getBytes(UTF_8), Pem.decodeBlocks(TYPE, pem).getFirst());
  }

  @Override
  public boolean check(byte[] input) {
    boolean isDer = input.length > 0 && input[0] == DER_SEQUENCE;
    SigningRequest request;
    try {
      request =
          SigningRequest.parse(isDer ? Pem.encodeBlock(TYPE, input) : new String(input, UTF_8));
    } catch (IllegalArgumentException e) {
      return false;
    }
    assertThat(((ECPublicKey) request.publicKey()).getParams().getCurve())
        .isEqualTo(((ECPublicKey) keys.getPublic()).getParams().getCurve());
    return true;
  }
}
