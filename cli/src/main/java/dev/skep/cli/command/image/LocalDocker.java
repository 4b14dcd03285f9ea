package dev.skep.cli.command.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.platform.Executables;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs the {@code docker} command of this machine. Failures are reported as {@link CliException}.
 */
record LocalDocker(Invocation invocation) {
  /** Maximum size of an image's description, far more than any image needs. */
  private static final int MAX_OUTPUT_BYTES = 1024 * 1024;

  private static final int TAR_BLOCK_BYTES = 512;
  private static final Pattern CONFIG_PATH = Pattern.compile("\"Config\":\"([^\"]+)\"");
  private static final Pattern DIGEST = Pattern.compile("[a-f0-9]{64}");

  /** Reads the standard output of a command. */
  @FunctionalInterface
  interface OutputReader<T> {
    T read(InputStream output) throws IOException;
  }

  /**
   * An image in the local engine.
   *
   * @param id the local image ID, which stays valid if a tag moves
   * @param reference the name under which the cluster stores the image
   * @param bytes the size that the engine reports
   */
  record Export(String id, PushedImage reference, long bytes) {}

  /** Runs a build and prints its output to standard error. */
  void build(String service, BuildPlan plan, String tag) {
    List<String> arguments = new ArrayList<>(List.of("build", "--tag=" + tag));
    if (!invocation.environment().getOrDefault("BUILDX_BUILDER", "").isEmpty()) {
      // Other builders than the default one keep the result only in their cache.
      arguments.add("--load");
    }
    arguments.addAll(plan.arguments());
    run(
        "build service " + service,
        arguments,
        plan.input(),
        output -> output.transferTo(invocation.err()));
  }

  /** Looks up an image by name or ID. */
  Export inspect(String name) {
    Tree image =
        run(
            "inspect image " + name,
            List.of("image", "inspect", "--", name),
            "",
            LocalDocker::firstItem);
    String id = image.at("Id").text();
    // Only the classic image store uses the digest of the configuration as the ID.
    Matcher digest =
        DIGEST.matcher(
            image.at("GraphDriver").at("Name").text().equals("overlay2")
                ? id
                : save(id, LocalDocker::configPath));
    if (!digest.find() || !image.at("Os").text().equals("linux")) {
      throw CliException.failed(
          "cannot push %s: it is not a complete Linux image; build or pull it again"
              .formatted(name));
    }
    return new Export(
        id,
        new PushedImage(ImageName.of(name).path(), image.at("Architecture").text(), digest.group()),
        image.at("Size").number());
  }

  /** Passes the archive of an image to a reader. */
  <T> T save(String id, OutputReader<T> reader) {
    return run("export image " + id, List.of("save", id), "", reader);
  }

  /**
   * Returns the path of the configuration from the start of the archive's manifest, or an empty
   * string. The CLI has no tar library on Linux. The manifest follows all layers, so the last
   * matching header cannot belong to a file in a layer.
   */
  private static String configPath(InputStream archive) throws IOException {
    String manifest = "";
    byte[] name = "manifest.json\0".getBytes(UTF_8);
    byte[] block = new byte[TAR_BLOCK_BYTES];
    while (archive.readNBytes(block, 0, block.length) == block.length) {
      if (Arrays.equals(block, 0, name.length, name, 0, name.length)) {
        manifest = new String(archive.readNBytes(TAR_BLOCK_BYTES), UTF_8);
      }
    }
    Matcher path = CONFIG_PATH.matcher(manifest);
    return path.find() ? path.group(1) : "";
  }

  private static Tree firstItem(InputStream json) throws IOException {
    String text = new String(json.readNBytes(MAX_OUTPUT_BYTES), UTF_8);
    try {
      return JsonReader.read(text.isBlank() ? "[]" : text).items().stream()
          .findFirst()
          .orElse(Scalar.NULL_VALUE);
    } catch (IllegalArgumentException e) {
      throw new IOException("the output of docker is not valid JSON", e);
    }
  }

  private <T> T run(String action, List<String> arguments, String input, OutputReader<T> reader) {
    try {
      Process process = start(arguments);
      try (var _ = invocation.interrupts().register(process::destroy);
          InputStream output = process.getInputStream()) {
        Thread errors = Thread.ofPlatform().daemon().start(() -> printErrors(process));
        try (OutputStream stdin = process.getOutputStream()) {
          stdin.write(input.getBytes(UTF_8));
        }
        T result = reader.read(output);
        output.transferTo(OutputStream.nullOutputStream());
        int exitCode = process.waitFor();
        errors.join();
        if (exitCode != 0) {
          throw new IOException("docker exited with code " + exitCode + "; see its output above");
        }
        return result;
      } finally {
        process.destroy();
      }
    } catch (IOException e) {
      throw CliException.failed("cannot " + action + ": " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliException.failed("cannot " + action + ": interrupted");
    }
  }

  private Process start(List<String> arguments) throws IOException {
    List<String> command = new ArrayList<>(arguments);
    command.addFirst(Executables.find("docker", invocation.environment()));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(invocation.environment());
    return builder.start();
  }

  private void printErrors(Process process) {
    try (BufferedReader lines = process.errorReader(UTF_8)) {
      lines.lines().forEach(invocation::printNotice);
    } catch (IOException | UncheckedIOException e) {
      // The process was stopped because of another failure, which is reported instead.
    }
  }
}
