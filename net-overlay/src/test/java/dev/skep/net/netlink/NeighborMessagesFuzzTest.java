package dev.skep.net.netlink;

import dev.skep.api.fuzz.FuzzTarget;
import java.net.InetAddress;
import java.util.HexFormat;
import java.util.List;

/** Fuzzes the responses to address probes, which any machine on the link can send. */
class NeighborMessagesFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    return List.of(
        HexFormat.of().parseHex("00010800060400020200000000020a63006402000000000100000000"),
        HexFormat.of()
            .parseHex("8800000060000000fd9900000000000000000000000001000201020000000002"));
  }

  @Override
  public boolean check(byte[] input) {
    return NeighborMessages.owner(input, InetAddress.ofLiteral("10.99.0.100"))
        .or(() -> NeighborMessages.owner(input, InetAddress.ofLiteral("fd99::100")))
        .isPresent();
  }
}
