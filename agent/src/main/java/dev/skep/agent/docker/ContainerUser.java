package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.github.dockerjava.api.command.InspectImageResponse;
import dev.skep.agent.docker.EngineModel.CreateContainer;
import dev.skep.agent.docker.PauseContainers.Role;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Volume;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.UUID;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;

/** The IDs with which a container's process starts, as the container sees them. */
record ContainerUser(int uid, int gid) {
  /** Maximum size of an image's user database, in bytes, which is enough for 10,000 users. */
  private static final int MAX_BYTES = 1 << 20;

  private static final String NUMBER = "\\d{1,10}";

  /**
   * Returns the user of a container that does not exist yet.
   *
   * @throws RuntimeFailure.Rejected if the node does not have the image
   */
  static ContainerUser of(DockerEngine engine, ContainerSpec container) throws RuntimeFailure {
    InspectImageResponse image =
        DockerImageStore.find(engine, container.image())
            .orElseThrow(() ->
                new RuntimeFailure.Rejected("No such image: " + container.image())
                    .asMissingImage());
    String user =
        container.user().isEmpty() && image.getConfig() != null
            ? orEmpty(image.getConfig().getUser())
            : container.user();
    if (user.isEmpty()) {
      return new ContainerUser(0, 0);
    }
    // The Engine API offers an image's files only through a container, which need not start.
    CreateContainer command = new CreateContainer(orEmpty(image.getId()));
    command
        .withName(Volume.HELPER_PREFIX + UUID.randomUUID())
        .withLabels(Map.of(PauseContainers.LABEL, Role.ARCHIVE.label()))
        .withCmd(PauseImage.PROGRAM);
    String helper = engine.createContainer(command);
    try {
      return parse(user, read(engine, helper, "/etc/passwd"), read(engine, helper, "/etc/group"));
    } finally {
      engine.run(
          docker -> docker.removeContainerCmd(helper).withRemoveVolumes(true),
          HTTP_NOT_FOUND,
          HTTP_CONFLICT);
    }
  }

  /**
   * Resolves {@code USER[:GROUP]} with the content of passwd(5) and group(5). Unknown names are 0.
   */
  static ContainerUser parse(String user, String passwd, String groups) {
    String[] names = user.split(":", 2);
    int uid = idOf(names[0], passwd);
    return new ContainerUser(
        uid, names.length > 1 ? idOf(names[1], groups) : find(passwd, 2, String.valueOf(uid), 3));
  }

  private static int idOf(String name, String database) {
    return name.matches(NUMBER) ? (int) Long.parseLong(name) : find(database, 0, name, 2);
  }

  private static int find(String database, int keyColumn, String key, int column) {
    return database
        .lines()
        .map(line -> line.split(":", -1))
        .filter(
            row -> row.length > column && row[keyColumn].equals(key) && row[column].matches(NUMBER))
        .mapToInt(row -> (int) Long.parseLong(row[column]))
        .findFirst()
        .orElse(0);
  }

  /** Returns a file's content, or an empty string if the container has no such file. */
  static String read(DockerEngine engine, String container, String path) throws RuntimeFailure {
    try (InputStream archive = engine.open("/containers/" + container + "/archive?path=" + path)) {
      TarArchiveInputStream tar =
          new TarArchiveInputStream(new ByteArrayInputStream(archive.readNBytes(MAX_BYTES)));
      return tar.getNextEntry() == null
          ? ""
          : new String(tar.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
    } catch (RuntimeFailure.Rejected e) {
      // A pruned container causes the same status as a missing file.
      if (engine.find("/containers/" + container + "/json", Object.class).isEmpty()) {
        throw new RuntimeFailure.Unavailable("the helper that reads " + path + " was removed", e);
      } else if (EngineApiException.statusOf(e) == HTTP_NOT_FOUND) {
        return "";
      }
      throw e;
    } catch (IOException e) {
      throw new RuntimeFailure.Rejected(
          "cannot read " + path + " of the image; set a numeric 'user'", e);
    }
  }
}
