package dev.skep.cli.command.manifest;

import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.api.wire.rest.ApplySetDeleteRequest;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ClusterVersionView;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.AbandonVolumeOption;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.base.ImageOptions;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.image.ServiceBuilds;
import dev.skep.cli.command.registry.DockerCredentialStore;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.ClientPaths;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.interpolate.DotEnvFiles;
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.kinds.DamagedManifests;
import dev.skep.manifests.kinds.ManifestFile;
import dev.skep.manifests.support.FeatureCheck;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Uploads manifests to the daemon, either the Compose files of one stack or an apply set. The
 * manifests are first parsed locally, so that the request includes only the variables and files
 * that they reference. The daemon then parses the manifests again.
 */
public final class ManifestUpload {
  private final Invocation invocation;
  private final ManifestFiles manifest;
  private final ParseOptions options;
  private final ImageOptions images;
  private final ReadResult readResult;
  private final DesiredObjects state;
  private Optional<ServiceBuilds> builds = Optional.empty();
  private Duration ttl = Duration.ZERO;

  public ManifestUpload(
      Invocation invocation, ManifestFiles manifest, ParseOptions options, ImageOptions images) {
    this(
        invocation,
        manifest,
        options,
        images,
        options.read(invocation, manifest, FeatureCheck.SKIPPED));
  }

  private ManifestUpload(
      Invocation invocation,
      ManifestFiles manifest,
      ParseOptions options,
      ImageOptions images,
      ReadResult readResult) {
    this.invocation = invocation;
    this.manifest = manifest;
    this.options = options;
    this.images = images;
    this.readResult = readResult;
    NameRules.validateObjectName(manifest.set())
        .ifPresent(problem -> {
          throw CliException.usage("invalid apply set: " + problem);
        });
    state =
        switch (readResult) {
          case ReadResult.Accepted accepted -> accepted.state();
          case ReadResult.Rejected rejected -> {
            report(rejected.problems().stream().map(ManifestProblem::of).toList());
            throw rejected();
          }
        };
  }

  /**
   * Reads only the resource names of an apply set, for deletion. Referenced files do not have to
   * exist.
   */
  public static ManifestUpload forDeletion(Invocation invocation, ManifestFiles manifest) {
    ReadOptions options = new ReadOptions(manifest.stack(), "", FeatureCheck.SKIPPED);
    ReadResult names =
        ApplySetReader.readNames(
            manifest.collect(invocation),
            manifest.environment(invocation),
            ReferencedFiles.onDisk(invocation.directory().getFileSystem()),
            options);

    return new ManifestUpload(invocation, manifest, new ParseOptions(), new ImageOptions(), names);
  }

  /**
   * Builds the images for {@link #send}, or prints a reminder if there are some and {@code --build}
   * is not set.
   */
  ManifestUpload build(DaemonClient daemon, boolean requested) {
    if (requested && options.strict) {
      throw CliException.usage("--build and --strict cannot be used together");
    }
    if (!options.strict
        && readResult instanceof ReadResult.Accepted accepted
        && !accepted.builders().isEmpty()) {
      if (requested) {
        builds =
            Optional.of(
                ServiceBuilds.run(
                    invocation, daemon, accepted, file -> manifest.variablesOf(invocation, file)));
      } else {
        invocation.printNotice("note: images are not rebuilt without --build");
      }
    }
    return this;
  }

  /** Sets the stack's time to live. Zero keeps its lifetime. */
  ManifestUpload withTtl(Duration newTtl) {
    ttl = newTtl;
    return this;
  }

  /** Returns the names of the stacks that the manifests define. */
  List<String> stacks() {
    return state.stacks().stream().map(DesiredStack::name).toList();
  }

  /** Returns the names of the stacks in which a service has a route. */
  List<String> stacksWithRoutes() {
    return state.stacks().stream()
        .filter(stack -> stack.services().stream().anyMatch(spec -> !spec.routes().isEmpty()))
        .map(DesiredStack::name)
        .toList();
  }

  /**
   * Applies the manifests or performs a dry run. Warnings and errors are printed to standard error.
   *
   * @param prune whether to delete resources that are no longer in the manifests
   * @param force whether to confirm a change that the cluster would otherwise reject as harmful
   * @return the {@link ChangeReport} as JSON
   */
  public Tree send(
      DaemonClient daemon,
      boolean dryRun,
      boolean prune,
      boolean force,
      AbandonVolumeOption abandon,
      IgnoreBudgetOption ignoreBudget) {
    String path = ignoreBudget.addTo(abandon.addTo(ForceOption.addTo(path(), force)));
    Optional<UnreadManifests> unread =
        prune && manifest.isApplySet(invocation)
            ? Optional.of(manifest.unread(invocation, readResult)).filter(found -> !found.isEmpty())
            : Optional.empty();
    // These checks need a dry run, because the response to an apply arrives after the change.
    if (dryRun || options.warningsAsErrors || unread.isPresent() || builds.isPresent()) {
      Tree plan = post(daemon, path, true, prune);
      ChangeReport changes = RecordMapper.read(plan, ChangeReport.class);
      unread.ifPresent(manifests -> manifests.checkNotPruned(changes, objects(state)));
      if (dryRun || options.warningsAsErrors) {
        reportWarnings(plan);
      }
      if (dryRun) {
        return plan;
      }
    }
    builds.ifPresent(ServiceBuilds::push);
    Tree changes = post(daemon, path, false, prune);
    reportWarnings(changes);
    return changes;
  }

  private void reportWarnings(Tree changes) {
    // The daemon gets only the variables of an env file, and no skipped files, so it does not
    // find their problems.
    Set<String> skipped = skippedFiles();
    List<ManifestProblem> warnings =
        Stream.concat(
                readResult.problems().stream()
                    .filter(problem ->
                        DotEnvFiles.isDotEnv(problem.file())
                            || skipped.contains(problem.file())
                            || readResult.inputs().omitsContent(problem.file()))
                    .map(ManifestProblem::of),
                RecordMapper.readAll(changes.at("warnings"), ManifestProblem.class).stream())
            .distinct()
            .toList();
    report(warnings);
    if (options.warningsAsErrors && !warnings.isEmpty()) {
      throw rejected();
    }
  }

  /** Returns the names of the files that are not manifests. */
  private Set<String> skippedFiles() {
    return DamagedManifests.skipped(manifest.collect(invocation), readResult).stream()
        .map(ManifestFile::name)
        .collect(Collectors.toSet());
  }

  private Tree post(DaemonClient daemon, String path, boolean dryRun, boolean prune) {
    try {
      return postWithSources(daemon, path, dryRun, prune);
    } catch (DaemonException e) {
      if (!e.hasCode(ErrorResponse.INVALID_MANIFEST)) {
        throw e;
      }
      report(e.error().problems());
      throw rejected();
    }
  }

  /** During an upgrade, the manager can be too old to accept sources, which it could not store. */
  private Tree postWithSources(DaemonClient daemon, String path, boolean dryRun, boolean prune) {
    try {
      return daemon.post(path, request(dryRun, prune, manifest.sources(invocation)));
    } catch (DaemonException e) {
      if (!e.hasCode(ErrorResponse.INVALID)
          || daemon.get("/cluster/version", ClusterVersionView.class).featureLevel()
              >= FeatureLevel.SOURCE_LOCATIONS) {
        throw e;
      }
      return daemon.post(path, request(dryRun, prune, List.of()));
    }
  }

  private ApplyRequest request(boolean dryRun, boolean prune, List<ApplyRequest.Source> sources) {
    Inputs inputs = readResult.inputs();
    List<ApplyRequest.ReferencedFile> referenced = new ArrayList<>();
    inputs
        .files()
        .forEach((path, bytes) ->
            referenced.add(
                new ApplyRequest.ReferencedFile(
                    path, Base64.getEncoder().encodeToString(bytes.toArray()))));
    Set<String> skipped = skippedFiles();
    return new ApplyRequest(
        manifest.collect(invocation).stream()
            .filter(file -> !skipped.contains(file.name()))
            .map(file ->
                new ApplyRequest.File(file.name(), file.text(), file.path(), file.explicit()))
            .toList(),
        ClientPaths.toUnix(manifest.directory(invocation)),
        manifest.stack(),
        inputs.variables(),
        referenced,
        dryRun,
        prune,
        !prune,
        options.strict,
        options.stackDeploy,
        manifest.variableFiles(invocation),
        options.profiles,
        options.relativeMounts,
        images.resolveMode(),
        images.sendsRegistryAuth()
            ? new DockerCredentialStore(invocation.environment())
                .forImages(images(), invocation.err())
            : List.of(),
        builds.map(ServiceBuilds::references).orElse(Map.of()),
        ttl.toSeconds(),
        sources);
  }

  private Stream<String> images() {
    return state.stacks().stream()
        .flatMap(stack -> stack.services().stream())
        .map(service -> service.task().container().image());
  }

  /** Deletes the resources that an apply set defines, or performs a dry run. */
  public ChangeReport remove(DaemonClient daemon, boolean dryRun, boolean force) {
    Tree changes =
        daemon.post(
            ForceOption.addTo(path() + "/removal", force),
            new ApplySetDeleteRequest(objects(state), dryRun));
    reportWarnings(changes);
    return RecordMapper.read(changes, ChangeReport.class);
  }

  /** Returns the kind and name of each object in these manifests. */
  public List<ApplySetDeleteRequest.Item> definedObjects() {
    return objects(state);
  }

  /** Returns the kind and name of each object that manifests define. */
  static List<ApplySetDeleteRequest.Item> objects(DesiredObjects state) {
    return state.names().stream()
        .map(object -> new ApplySetDeleteRequest.Item(object.kind().displayName(), object.name()))
        .toList();
  }

  private String path() {
    return manifest.isApplySet(invocation)
        ? "/sets/" + DaemonClient.encode(manifest.set())
        : DaemonClient.stackPath(stacks().getFirst());
  }

  private void report(List<ManifestProblem> problems) {
    new ProblemFormatter(readResult.sources(), readResult.inputs().files())
        .print(problems, invocation.err());
  }

  /** Returns an exception without a message, because the problems have already been printed. */
  private static CliException rejected() {
    return CliException.failed("");
  }
}
