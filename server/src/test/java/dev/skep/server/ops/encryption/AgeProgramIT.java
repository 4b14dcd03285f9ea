package dev.skep.server.ops.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that skep decrypts the files that the {@code age} program writes. */
class AgeProgramIT {

  /** The sizes are below, at, and above the size of age's chunks. */
  @ParameterizedTest
  @ValueSource(ints = {1, 65_536, 131_072, 200_000})
  void decryptsBinaryAndArmoredFiles(int size, @TempDir Path directory) throws IOException {
    Prerequisites.ensureForBackups();
    String plain = "x".repeat(size);
    Files.writeString(directory.resolve("plain"), plain);
    String script =
        """
        cd "$0"
        age -r "$1" -r "$2" -o binary plain
        age -r "$2" -r "$1" -a -o armored plain
        """;
    String other = AgeKey.generate().recipient();
    Command.of("sh", "-ec", script, directory.toString(), other, Fixtures.KEY.recipient())
        .run(Duration.ofMinutes(1))
        .orThrow();

    String armored = Files.readString(directory.resolve("armored"));
    assertThat(Fixtures.decrypt(Files.readAllBytes(directory.resolve("binary"))))
        .isEqualTo(plain.getBytes(UTF_8));
    assertThat(Fixtures.decrypt(armored)).isEqualTo(plain);
    assertThat(Fixtures.decrypt("\n" + armored.replace("\n", "\r\n"))).isEqualTo(plain);
  }
}
