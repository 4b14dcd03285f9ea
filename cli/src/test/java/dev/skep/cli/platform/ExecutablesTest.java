package dev.skep.cli.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ExecutablesTest {
  @Test
  void findsWindowsScriptInPathButNotInWorkingDirectory() throws IOException {
    try (FileSystem files = Jimfs.newFileSystem(Configuration.windows())) {
      Files.createFile(files.getPath("helper.exe"));
      Files.createFile(Files.createDirectory(files.getPath("C:\\My Tools")).resolve("helper.cmd"));
      var environment =
          ClientPlatform.WINDOWS.normalize(Map.of("Path", ".;;C:\\a|b;\"C:\\My Tools\""));

      assertThat(Executables.find("helper", environment, files))
          .isEqualTo("C:\\My Tools\\helper.cmd");
      assertThatThrownBy(() -> Executables.find("ssh", environment, files))
          .hasMessageContaining("'ssh' was not found");
    }
  }
}
