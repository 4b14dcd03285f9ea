package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Fuzzes the frames and the entries of file lists that another node sends during a transfer. */
class TransferInputFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    String entry = "f 2 1.5,644,0,0 2 8 12 1.5 /volume/a b";
    return FuzzTarget.utf8(
        frame(0, entry), frame(2, "{\"message\":\"a\"}"), frame(11, "{\"changedBytes\":1}"));
  }

  private static String frame(int type, String payload) {
    return (char) type + "\0\0\0" + (char) payload.length() + payload;
  }

  @Override
  public boolean check(byte[] input) {
    try {
      TransferLink.Frame frame =
          TransferLink.read(new DataInputStream(new ByteArrayInputStream(input)));
      if (!frame.isStream()) {
        return frame.message() != null;
      }
      ListedFile file = ListedFile.parse(new String(input, 5, frame.size(), ISO_8859_1));
      Path path = Path.of(file.path().replaceAll("[^ -~]", "?")).normalize();
      assertThat(path.startsWith(ListedFile.ROOT)).isTrue();
      assertThat(file.name() + file.usedBytes() + file.changedBefore(1)).isNotEmpty();
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
