package dev.skep.server.ops.git;

import dev.skep.admission.decision.Consent;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.gitsync.GitSourceAdmission;
import dev.skep.admission.gitsync.Handover;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredGitSource;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.kinds.ManifestFile;
import dev.skep.server.cluster.membership.manager.PushWebhook;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.git.GitException;
import dev.skep.server.leader.git.GitRemote;
import dev.skep.server.leader.git.SourceManifests;
import dev.skep.server.leader.git.SshKeys;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.stacks.ApplyOperation;
import dev.skep.server.ops.stacks.PayloadStaging;
import dev.skep.server.ops.stacks.RouteSecretCheck;
import dev.skep.server.ops.view.GitSourceViews;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Manages Git sources. Only administrators can change them, because a source can have any role. */
public final class GitSourceOperations {
  private static final int WEBHOOK_SECRET_BYTES = 32;

  /** Maximum number of requests that wait for Git servers. Viewers can send such requests. */
  private static final int MAX_FETCHING_REQUESTS = 4;

  /** Runs the requests that access a repository. It has threads only while it has work. */
  private static final Executor FETCH_THREADS =
      new ThreadPoolExecutor(
          0,
          MAX_FETCHING_REQUESTS,
          1,
          TimeUnit.SECONDS,
          new java.util.concurrent.SynchronousQueue<>(),
          Thread.ofPlatform().name("skep-git-request").daemon().factory());

  private static final Pattern REF = Pattern.compile("[^\\s~^:?*\\[\\\\]{1,250}");

  private final Authorizer authorizer;
  private final GitClient git;
  private final ImageLookup images;

  public GitSourceOperations(Authorizer authorizer, GitClient git, ImageLookup images) {
    this.authorizer = authorizer;
    this.git = git;
    this.images = images;
  }

  /**
   * Creates a source and its secrets in one transaction. For SSH, a missing deploy key is
   * generated, and a missing host key is trusted on first use.
   */
  public CompletionStage<GitSourceView.Created> create(GitSourceView.CreateRequest body) {
    ChangeRequest change = authorizer.change();
    return inBackground(() -> create(change, body));
  }

  private GitSourceView.Created create(ChangeRequest change, GitSourceView.CreateRequest body)
      throws GitException, InterruptedException {
    ReadResult.Accepted manifest = parse(body.manifest());
    DesiredGitSource declared = manifest.state().all(DesiredGitSource.class).getFirst();
    GitSourceSpec spec = declared.spec();
    GitSourceSpec.Credentials credentials = spec.credentials();
    UnaryOperator<String> name =
        purpose -> GitSourceView.CreateRequest.secretName(declared.name(), purpose);
    String token = name.apply("token");
    if (spec.usesSsh()
        ? !body.token().isEmpty() && !spec.statusToken().equals(token)
        : !body.sshKey().isEmpty()) {
      throw Rejection.invalid(
          "a token requires an HTTPS URL or --report-status, and an SSH key requires an SSH URL");
    }
    Map<String, String> secrets = new TreeMap<>();
    String deployKey = "";
    String hostKey = "";
    if (!body.token().isEmpty()) {
      credentials = spec.usesSsh() ? credentials : credentials.withToken(token);
      secrets.put(token, body.token());
    }
    if (spec.usesSsh() && credentials.sshKey().isEmpty()) {
      String key = body.sshKey().isEmpty() ? SshKeys.generate() : body.sshKey();
      String publicKey = SshKeys.publicKeyOf(key);
      deployKey = body.sshKey().isEmpty() ? publicKey : "";
      credentials = credentials.withSshKey(name.apply("ssh-key"));
      secrets.put(credentials.sshKey(), key);
    }
    if (spec.usesSsh() && credentials.knownHosts().isEmpty()) {
      GitClient.HostKey scanned = git.scan(spec);
      credentials = credentials.withKnownHosts(scanned.line());
      hostKey = scanned.fingerprint();
    }
    String webhookSecret = body.webhook() ? randomSecret() : "";
    if (body.webhook()) {
      spec = spec.withWebhookSecret(name.apply("webhook"));
      secrets.put(spec.webhookSecret(), webhookSecret);
    }
    ClusterState state =
        commit(
            change,
            new DesiredGitSource(
                declared.name(), declared.labels(), spec.withCredentials(credentials)),
            secrets);
    return new GitSourceView.Created(
        deployKey,
        hostKey,
        body.webhook() ? webhookUrls(state, declared.name()) : List.of(),
        webhookSecret,
        manifest.problems().stream().map(Problem::message).toList());
  }

  private static ReadResult.Accepted parse(String manifest) {
    ReadResult result =
        ApplySetReader.read(
            List.of(new ManifestFile("manifest", manifest, "/manifest", true)),
            Inputs.none(),
            Inputs.none(),
            ReadOptions.of("", ""));
    if (!(result instanceof ReadResult.Accepted accepted)) {
      throw Rejection.invalid(result.problems().getFirst().message());
    } else if (accepted.state().all(DesiredGitSource.class).size() != 1
        || accepted.state().names().size() != 1) {
      throw Rejection.invalid("'manifest' must contain exactly one GitSource");
    }
    return accepted;
  }

  private static ClusterState commit(
      ChangeRequest change, DesiredGitSource source, Map<String, String> secrets)
      throws InterruptedException {
    PayloadStaging staging = new PayloadStaging(change);
    Map<String, PayloadVersion> versions = new HashMap<>();
    for (Map.Entry<String, String> secret : secrets.entrySet()) {
      versions.put(
          secret.getKey(),
          Futures.await(
              staging.stage(Kind.SECRET, secret.getKey(), Bytes.utf8(secret.getValue()))));
    }
    return Futures.await(
            change.submit(
                (state, request) -> GitSourceAdmission.create(state, request, source, versions)))
        .committed()
        .state();
  }

  private static String randomSecret() {
    byte[] bytes = new byte[WEBHOOK_SECRET_BYTES];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  private static List<String> webhookUrls(ClusterState state, String name) {
    return state.nodesById().stream()
        .flatMap(node -> Stream.ofNullable(node.manager()))
        .map(manager -> "https://" + manager.apiAddress() + PushWebhook.PATH + name)
        .toList();
  }

  /** Deletes a source. Its stacks keep running. */
  public CompletionStage<?> remove(String ref) {
    return authorizer
        .change()
        .submit((state, request) -> GitSourceAdmission.remove(state, request, ref));
  }

  /** Requests that the current commit is applied again, and returns the resulting state. */
  public CompletionStage<ClusterState> sync(String ref, Consent consent) {
    return change((state, request) -> GitSourceAdmission.sync(state, request, ref, consent));
  }

  /** Suspends or resumes a source, and returns the resulting state. */
  public CompletionStage<ClusterState> suspend(String ref, boolean suspend) {
    return change((state, request) -> GitSourceAdmission.suspend(state, request, ref, suspend));
  }

  private CompletionStage<ClusterState> change(AdmissionFunction admission) {
    return authorizer.change().submit(admission).thenApply(result -> result.committed().state());
  }

  /**
   * Reports what a source would change if it applied another ref of its repository. Viewers may do
   * this, because they supply no content. Values that they may not see are hidden.
   *
   * @param gitRef a branch, tag, full ref name or commit ID; empty for the source's own ref
   */
  public CompletionStage<ChangeReport> diff(String ref, String gitRef) {
    ClusterAccess cluster = authorizer.cluster(Permission.CLUSTER_READ);
    GitSource source = GitSourceAdmission.find(cluster.store().state(), ref);
    GitSourceSpec spec = source.spec();
    if (!gitRef.isEmpty() && !REF.matcher(gitRef).matches()) {
      throw Rejection.invalid(
          "invalid ref: must be a branch, a tag, a full ref name or a commit ID");
    }
    return inBackground(() -> {
      ReadResult manifests = read(cluster, source, gitRef.isEmpty() ? spec.ref() : gitRef);
      ChangeRequest change = ChangeRequest.of(cluster, source, "");
      ReadResult.Accepted accepted = ApplyOperation.prepare(change, manifests);
      Set<String> edited =
          gitRef.isEmpty() || authorizer.principal().access().isAdmin()
              ? Set.of()
              : editedSecrets(manifests, read(cluster, source, spec.ref()));
      RouteSecretCheck.check(change, accepted, edited);
      accepted = maskSecrets(accepted, edited);
      Set<ObjectName> transferred =
          new SourceDirectory(cluster, git)
              .transferred(
                  new Handover(
                      cluster.store().state(), source, Set.copyOf(accepted.state().names())));
      return GitSourceViews.redact(
          Futures.await(
              ApplyOperation.ofSource(change, images, spec, accepted, transferred, false, true)
                  .apply(accepted, _ -> UnaryOperator.identity())),
          authorizer.redaction());
    });
  }

  private ReadResult read(ClusterAccess cluster, GitSource source, String ref)
      throws GitException, InterruptedException {
    GitSourceSpec spec = source.spec();
    Set<ObjectName> prunable = new Handover(cluster.store().state(), source, Set.of()).pruned();
    return git.fetch(
        GitRemote.of(cluster, spec),
        ref,
        checkout -> new SourceManifests(spec, checkout).read(false, prunable));
  }

  /** Returns the names of the secrets whose file differs from the source's own ref. */
  private static Set<String> editedSecrets(ReadResult proposed, ReadResult current) {
    Map<String, Bytes> before = secretsOf(current);
    return secretsOf(proposed).entrySet().stream()
        .filter(secret -> !Objects.equals(secret.getValue(), before.get(secret.getKey())))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /**
   * Replaces the content of the edited secrets. Otherwise, the author of a pull request could learn
   * from the diff whether a guess is correct.
   */
  private static ReadResult.Accepted maskSecrets(
      ReadResult.Accepted decrypted, Set<String> edited) {
    Bytes mask = Bytes.utf8(randomSecret());
    return decrypted.withState(
        decrypted
            .state()
            .mapSecrets((_, secret) ->
                secret.external() || !edited.contains(secret.name())
                    ? secret
                    : new DesiredPayload(secret.name(), secret.labels(), false, mask)));
  }

  /** Returns the content of each secret by name. A duplicate name gets random content. */
  private static Map<String, Bytes> secretsOf(ReadResult manifests) {
    if (!(manifests instanceof ReadResult.Accepted accepted)) {
      return Map.of();
    }
    return Stream.concat(
            accepted.state().secrets().stream(),
            accepted.state().stacks().stream().flatMap(stack -> stack.secrets().stream()))
        .filter(secret -> !secret.external())
        .collect(
            Collectors.toMap(
                DesiredPayload::name,
                DesiredPayload::content,
                (_, _) -> Bytes.utf8(randomSecret())));
  }

  private static <T> CompletionStage<T> inBackground(Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    try {
      FETCH_THREADS.execute(() -> {
        try {
          result.complete(work.call());
        } catch (GitException e) {
          result.completeExceptionally(Rejection.failedPrecondition(e.problem()));
        } catch (Exception | LinkageError e) {
          result.completeExceptionally(e);
        }
      });
    } catch (RejectedExecutionException e) {
      String message = "too many requests are waiting for Git servers; try again later";
      throw new OperationException(OperationException.Reason.RATE_LIMITED, message, message);
    }
    return result;
  }
}
