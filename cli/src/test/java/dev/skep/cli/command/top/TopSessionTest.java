package dev.skep.cli.command.top;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.ScriptedDaemon;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.StandardOutput;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests when the interactive view ends. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TopSessionTest {
  @Test
  void outlivesAnOutageAndEndsWhenTheTokenIsRejected(@TempDir Path directory) throws IOException {
    try (ScriptedDaemon daemon = new ScriptedDaemon(directory.resolve("socket"));
        PipedOutputStream keyboard = new PipedOutputStream();
        InputStream keys = new PipedInputStream(keyboard)) {
      daemon.json("GET /usage", 200, "{}").json("GET /services", 200, "[]");
      daemon.json("GET /tasks", 200, "[]");
      PrintStream screen = new StandardOutput(OutputStream.nullOutputStream());
      String revoked = "{\"code\":\"unauthenticated\",\"message\":\"revoked\"}";
      Invocation invocation =
          new Invocation(
              keys,
              screen,
              screen,
              true,
              Map.of(),
              directory,
              InstantSource.system(),
              _ -> daemon.json("GET /usage", 401, revoked),
              _ -> () -> {});
      TopSession session = new TopSession(invocation, new DaemonClient(daemon.socket()));
      daemon.json("GET /usage", 503, "{\"code\":\"no-quorum\",\"message\":\"no quorum\"}");

      assertThatThrownBy(session::interact).hasMessage("revoked");
    }
  }
}
