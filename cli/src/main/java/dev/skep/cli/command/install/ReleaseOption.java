package dev.skep.cli.command.install;

import dev.skep.cli.command.base.Invocation;
import picocli.CommandLine.Option;

/** The option that selects the release to install. */
final class ReleaseOption {
  @Option(
      names = "--release",
      paramLabel = "DIRECTORY",
      description =
          "Directory with SHA256SUMS and the debs or tarballs (default: the current directory)")
  private String directory = "";

  ReleaseFiles read(Invocation invocation) {
    return ReleaseFiles.read(invocation.directory().resolve(directory).normalize());
  }
}
