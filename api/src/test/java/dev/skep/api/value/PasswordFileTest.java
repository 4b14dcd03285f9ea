package dev.skep.api.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.skep.api.Bytes;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class PasswordFileTest {
  private static final String BCRYPT = "$2y$10$" + "z".repeat(53);

  private static PasswordFile parse(String text) {
    return PasswordFile.parse(Bytes.utf8(text));
  }

  @Test
  void parsesSupportedHashesAndSkipsCommentsAndEmptyLines() {
    String sha256 = "$5$salt$" + "z".repeat(43);
    String sha512 = "$6$salt$" + "z".repeat(86);

    PasswordFile file =
        parse("# users\r\na:%s\r\n\nb@c.d:%s\ne:%s".formatted(BCRYPT, sha256, sha512));

    assertThat(file.hashes()).isEqualTo(Map.of("a", BCRYPT, "b@c.d", sha256, "e", sha512));
    assertThat(file.toString()).doesNotContain("zzz");
  }

  static Stream<String> invalidLines() {
    return Stream.of(
        "zzz",
        "b:zzz",
        "b:$apr1$zzz$zzz",
        "b:" + BCRYPT.replace("$10$", "$11$"),
        "b:$6$rounds=9999$salt$" + "z".repeat(86),
        "b:" + BCRYPT + " zzz",
        "b zzz:" + BCRYPT,
        ":" + BCRYPT,
        "a:" + BCRYPT);
  }

  @ParameterizedTest
  @MethodSource("invalidLines")
  void rejectsInvalidLineWithoutQuotingIt(String line) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> parse("a:" + BCRYPT + "\n" + line))
        .withMessageStartingWith("line 2 ")
        .withMessageNotContaining("zzz");
  }

  @Test
  void boundsTheNumberOfUsers() {
    String tooMany =
        IntStream.rangeClosed(0, PasswordFile.MAX_USERS)
            .mapToObj(i -> i + ":" + BCRYPT)
            .collect(Collectors.joining("\n"));

    for (String text : List.of("# nobody", tooMany)) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> parse(text))
          .withMessageContaining("must have 1 to 50");
    }
  }
}
