package dev.skep.cli.command.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.value.ImageName;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.platform.Executables;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Runs the {@code docker} command of this machine. Failures are reported as {@link CliException}.
 */
record LocalDocker(Invocation invocation) {
  /** Maximum size of an image's description, far more than any image needs. */
  private static final int MAX_OUTPUT_BYTES = 1024 * 1024;

  /** Reads the standard output of a command. */
  @FunctionalInterface
  private interface OutputReader {
    /** Returns false if the rest of the output is not needed, which ends the command. */
    boolean read(InputStream output) throws IOException;
  }

  /** Runs a build and prints its output to standard error. */
  void build(String service, BuildPlan plan, String tag) {
    List<String> arguments = new ArrayList<>(List.of("build", "--tag=" + tag));
    if (!invocation.environment().getOrDefault("BUILDX_BUILDER", "").isEmpty()) {
      // Other builders than the default one keep the result only in their cache.
      arguments.add("--load");
    }
    arguments.addAll(plan.arguments());
    try {
      ProcessBuilder command = command(arguments, true);
      // Attestations are not pushed, and would give an unchanged image a new ID.
      command.environment().putIfAbsent("BUILDX_NO_DEFAULT_ATTESTATIONS", "1");
      run(
          command,
          plan.input(),
          output -> {
            output.transferTo(invocation.err());
            return true;
          });
    } catch (IOException e) {
      throw failure("build service " + service, e);
    }
  }

  /** Looks up an image by name or ID. */
  LocalImage inspect(String name) {
    Tree image;
    try {
      image = describe(List.of("--", name), true);
    } catch (IOException e) {
      throw failure("inspect image " + name, e);
    }
    String id = image.at("Id").text();
    String architecture = image.at("Architecture").text();
    List<String> layers = image.at("RootFS").at("Layers").strings();
    String os = image.at("Os").text();
    if (os.isEmpty() || !Digests.isValid(id) || !layers.stream().allMatch(Digests::isValid)) {
      throw incomplete(name);
    } else if (!os.equals("linux")) {
      throw CliException.failed(
          "cannot push %s: it is an image for %s, and nodes run only Linux images"
              .formatted(name, os));
    }
    long bytes = image.at("Size").number();
    if (image.at("GraphDriver").at("Name").text().equals("overlay2")) {
      return new LocalImage(name, id, architecture, bytes, layers, true, id, Optional.empty());
    }
    String variant = image.at("Variant").text();
    String platform = "linux/" + architecture + (variant.isEmpty() ? "" : "/" + variant);
    Tree descriptor = manifestOf(image, platform);
    String type = descriptor.at("mediaType").text();
    // Only BuildKit's own images survive a build unchanged, and a build would run ONBUILD steps.
    boolean reproducible =
        image.at("Comment").text().startsWith("buildkit.")
            && image.at("Config").at("OnBuild").items().isEmpty()
            && !isIndex(descriptor);
    return new LocalImage(
        name,
        id,
        architecture,
        bytes,
        layers,
        false,
        descriptor.isNull() ? id : descriptor.at("digest").text(),
        image.at("RepoTags").strings().stream()
            .filter(_ -> reproducible)
            .findFirst()
            .map(tag ->
                new LocalImage.BuildSource(
                    ImageName.of(tag).withDigest(id).toString(),
                    platform,
                    type.contains(".oci."))));
  }

  /**
   * Returns the error for an image that lacks some of its files. The containerd store does not
   * download a layer that it has unpacked for another image, not even for a second pull. It can
   * then run the image, but neither describe nor export it. A build downloads such layers.
   */
  static CliException incomplete(String name) {
    return CliException.failed(
        ("cannot push %1$s: the local engine does not have all of its layers in a form that it can"
                + " export. Run 'echo FROM %1$s | docker build -t NAME -', and then push NAME")
            .formatted(name));
  }

  /** Returns the descriptor of an image's manifest, or that of its index before Engine 28.1. */
  private Tree manifestOf(Tree image, String platform) {
    Tree descriptor = image.at("Descriptor");
    try {
      return isIndex(descriptor)
          ? describe(List.of("--platform=" + platform, image.at("Id").text()), false)
              .at("Descriptor")
          : descriptor;
    } catch (IOException e) {
      return descriptor;
    }
  }

  private static boolean isIndex(Tree descriptor) {
    return descriptor.at("mediaType").text().matches(".*\\.(index|list)\\..*");
  }

  private Tree describe(List<String> arguments, boolean showErrors) throws IOException {
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    run(
        command(
            Stream.concat(Stream.of("image", "inspect"), arguments.stream()).toList(), showErrors),
        "",
        output -> {
          json.writeBytes(output.readNBytes(MAX_OUTPUT_BYTES));
          return true;
        });
    return parse(json.toString(UTF_8)).items().stream().findFirst().orElse(Scalar.NULL_VALUE);
  }

  /** Passes the files in the archive of an image to a visitor. */
  void save(LocalImage image, SavedArchive.Visitor visitor) {
    try {
      run(
          command(List.of("save", image.id()), true),
          "",
          output -> SavedArchive.read(output, visitor));
    } catch (IOException e) {
      throw failure("export image " + image.name(), e);
    }
  }

  /**
   * Tries to write the blobs of an image that an OCI layout lacks. The caller must check that the
   * layout then has the image's manifest, because BuildKit can fail or produce another image.
   */
  void exportLayout(LocalImage image, Path directory) {
    rebuild(image, "type=oci,tar=false,dest=" + directory, List.of());
  }

  /**
   * Returns the digest of an image's configuration without exporting anything, or empty if BuildKit
   * does not reproduce the image's manifest.
   *
   * @param report a file that this method can overwrite
   */
  Optional<String> configDigest(LocalImage image, Path report) throws IOException {
    if (!rebuild(
        image, "type=image,store=false,unpack=false", List.of("--metadata-file=" + report))) {
      return Optional.empty();
    }
    Tree result = parse(Files.readString(report));
    return Optional.of(result.at("containerimage.config.digest").text())
        .filter(Digests::isValid)
        .filter(_ -> result.at("containerimage.digest").text().equals(image.root()));
  }

  /** Builds a Dockerfile that has only a {@code FROM} line, and returns whether that succeeded. */
  private boolean rebuild(LocalImage image, String output, List<String> options) {
    if (image.source().isEmpty()) {
      return false;
    }
    LocalImage.BuildSource source = image.source().get();
    List<String> arguments = new ArrayList<>(List.of("build", "--quiet", "--provenance=false"));
    arguments.add("--platform=" + source.platform());
    arguments.add("--output=" + output + ",oci-mediatypes=" + source.oci());
    arguments.addAll(options);
    arguments.add("-");
    try {
      ProcessBuilder command = command(arguments, false);
      // Only the engine's own builder can read its images.
      command.environment().remove("BUILDX_BUILDER");
      run(command, "FROM " + source.reference() + "\n", _ -> true);
      return true;
    } catch (IOException e) {
      return false; // Buildx is missing or too old. Other causes also make 'docker save' fail.
    }
  }

  private static Tree parse(String json) throws IOException {
    try {
      return JsonReader.read(json.isBlank() ? "[]" : json);
    } catch (IllegalArgumentException e) {
      throw new IOException("the output of docker is not valid JSON", e);
    }
  }

  private static CliException failure(String action, IOException cause) {
    return CliException.failed("cannot " + action + ": " + cause.getMessage());
  }

  private ProcessBuilder command(List<String> arguments, boolean showErrors) throws IOException {
    List<String> command = new ArrayList<>(arguments);
    command.addFirst(Executables.find("docker", invocation.environment()));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(invocation.environment());
    return showErrors ? builder : builder.redirectError(ProcessBuilder.Redirect.DISCARD);
  }

  private void run(ProcessBuilder command, String input, OutputReader reader) throws IOException {
    Process process = command.start();
    try (var _ = invocation.interrupts().register(process::destroy);
        InputStream output = process.getInputStream()) {
      Thread errors = Thread.ofPlatform().daemon().start(() -> printErrors(process));
      try (OutputStream stdin = process.getOutputStream()) {
        stdin.write(input.getBytes(UTF_8));
      }
      try {
        if (!reader.read(output)) {
          return;
        }
        output.transferTo(OutputStream.nullOutputStream());
        int exitCode = process.waitFor();
        errors.join();
        if (exitCode != 0) {
          throw new IOException("docker exited with code " + exitCode + "; see its output above");
        }
      } finally {
        // The process would report a broken pipe if its output were closed first.
        process.destroy();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliException.failed("interrupted");
    } finally {
      process.destroy();
    }
  }

  private void printErrors(Process process) {
    try (BufferedReader lines = process.errorReader(UTF_8)) {
      lines.lines().forEach(invocation::printNotice);
    } catch (IOException | UncheckedIOException e) {
      // The process was stopped because of another failure, which is reported instead.
    }
  }
}
