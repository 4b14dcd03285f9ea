package dev.skep.cli.command.token;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.TokenView;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** Writes the ZIP file that {@code docker context import} reads. */
final class DockerContextArchive {
  private DockerContextArchive() {}

  /**
   * Writes a context that authenticates with a token's client certificate, and closes the stream.
   *
   * @param manager the manager's address as {@code HOST:PORT}
   */
  static void write(
      OutputStream out, String name, String manager, TokenView.Credentials credentials)
      throws IOException {
    Map<String, Object> meta =
        Map.of(
            "Name", name,
            "Metadata", Map.of("Description", "skep token " + name),
            "Endpoints",
                Map.of("docker", Map.of("Host", "tcp://" + manager, "SkipTLSVerify", false)));
    try (ZipOutputStream zip = new ZipOutputStream(out)) {
      add(zip, "meta.json", JsonWriter.compact(RecordMapper.toTree(meta)));
      add(zip, "tls/docker/ca.pem", credentials.ca());
      add(zip, "tls/docker/cert.pem", credentials.certificate());
      add(zip, "tls/docker/key.pem", credentials.key());
    }
  }

  private static void add(ZipOutputStream zip, String path, String content) throws IOException {
    zip.putNextEntry(new ZipEntry(path));
    zip.write(content.getBytes(StandardCharsets.UTF_8));
  }
}
