package dev.skep.cli.command.manifest;

import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.ClientPaths;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.interpolate.DotEnvFiles;
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Option;

/** Options that select the parsing rules for manifests and how warnings are treated. */
public final class ParseOptions {
  @Option(
      names = "--strict",
      description =
          "Parse files exactly as 'docker stack' does, with the same errors and no additional"
              + " checks")
  boolean strict;

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description = "Enable the services of a profile (can be repeated; '*' enables all)")
  List<String> profiles = new ArrayList<>();

  @Option(
      names = "--relative-mounts",
      paramLabel = "MODE",
      description = "How to store writable relative mounts: 'volume' (the default and only mode)")
  String relativeMounts = "";

  @Option(names = "--warnings-as-errors", description = "Treat warnings as errors")
  boolean warningsAsErrors;

  boolean stackDeploy;

  /** Returns the options of {@code skep stack deploy}, which keeps the behavior of Swarm. */
  public static ParseOptions forStackDeploy() {
    ParseOptions options = new ParseOptions();
    options.stackDeploy = true;
    return options;
  }

  /** Returns the rules for the files of a single stack. */
  public Dialect dialect() {
    return Dialect.of(strict, stackDeploy);
  }

  /** Returns whether files are parsed with the rules of {@code docker stack}. */
  public boolean isStrict() {
    return strict;
  }

  /** Returns whether warnings are treated as errors. */
  public boolean treatsWarningsAsErrors() {
    return warningsAsErrors;
  }

  /** Returns the options for reading a stack's files. */
  public ReadOptions toReadOptions(ManifestFiles.LoadedStack loaded, FeatureCheck features) {
    return new ReadOptions(
            loaded.stack(),
            ClientPaths.toUnix(loaded.directory()),
            features,
            dialect(),
            Set.copyOf(profiles))
        .withRelativeMounts(relativeMounts());
  }

  private String relativeMounts() {
    if (!relativeMounts.isEmpty() && !relativeMounts.equals("volume")) {
      throw CliException.usage("--relative-mounts must be 'volume', not '" + relativeMounts + "'");
    } else if (!relativeMounts.isEmpty() && strict) {
      throw CliException.usage("--relative-mounts cannot be combined with --strict");
    }
    return relativeMounts;
  }

  /** Reads the files of a stack or an apply set, using the local environment and filesystem. */
  ReadResult read(Invocation invocation, ManifestFiles manifest, FeatureCheck features) {
    manifest.useDialect(dialect());
    ReadResult result = readFiles(invocation, manifest, features);
    if (dialect().followsDockerCompose()) {
      // An included project has its own .env file.
      result.inputs().files().keySet().stream()
          .filter(DotEnvFiles::isDotEnv)
          .sorted()
          .forEach(path -> manifest.reportDotEnv(invocation, path));
    }
    return result;
  }

  private ReadResult readFiles(
      Invocation invocation, ManifestFiles manifest, FeatureCheck features) {
    if (!manifest.isApplySet(invocation)) {
      ManifestFiles.LoadedStack loaded = manifest.load(invocation, "");
      return ManifestReader.read(
          loaded.sources(),
          loaded.environment(),
          ReferencedFiles.onDisk(invocation.directory().getFileSystem()),
          toReadOptions(loaded, features).withoutManifest());
    }
    if (strict) {
      throw CliException.usage("--strict applies only to the Compose files of a single stack");
    }
    return ApplySetReader.read(
        manifest.collect(invocation),
        manifest.environment(invocation),
        ReferencedFiles.onDisk(invocation.directory().getFileSystem()),
        new ReadOptions(manifest.stack(), "", features, Dialect.COMPOSE_SPEC, Set.copyOf(profiles))
            .withRelativeMounts(relativeMounts())
            .withoutManifest());
  }
}
