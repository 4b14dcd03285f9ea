package dev.skep.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.net.netlink.Libc;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class TmpfsIT {
  @Test
  void executableConfigCanRun() throws IOException {
    Prerequisites.requireRoot("mounting a tmpfs");
    Path directory = Files.createTempDirectory(Path.of("target"), "tmpfs");
    try {
      Tmpfs.ensure(directory);
      Path script = Files.writeString(directory.resolve("start.sh"), "#!/bin/sh\n");
      Files.setAttribute(script, "unix:mode", 0555);

      assertThat(Files.getFileStore(script).type()).isEqualTo("tmpfs");
      assertThat(script).isExecutable();
      Files.delete(script);
    } finally {
      Libc.unmountIfMounted(directory.toString());
      Files.delete(directory);
    }
  }
}
