package dev.skep.server.leader.git;

import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.HealthReason;
import dev.skep.server.httpclient.HttpProxy;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.webhook.TrustedCertificateAuthorities;
import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.Proxy;
import java.net.SocketException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.eclipse.jgit.errors.NoRemoteRepositoryException;
import org.eclipse.jgit.errors.TooLargeObjectInPackException;
import org.eclipse.jgit.internal.storage.dfs.DfsBlockCache;
import org.eclipse.jgit.internal.storage.dfs.DfsBlockCacheConfig;
import org.eclipse.jgit.lib.Config;
import org.eclipse.jgit.lib.EmptyProgressMonitor;
import org.eclipse.jgit.lib.ObjectId;
import org.eclipse.jgit.lib.ObjectIdRef;
import org.eclipse.jgit.lib.Ref;
import org.eclipse.jgit.storage.file.FileBasedConfig;
import org.eclipse.jgit.transport.CredentialItem;
import org.eclipse.jgit.transport.FetchConnection;
import org.eclipse.jgit.transport.RefSpec;
import org.eclipse.jgit.transport.SshTransport;
import org.eclipse.jgit.transport.TagOpt;
import org.eclipse.jgit.transport.Transport;
import org.eclipse.jgit.transport.TransportHttp;
import org.eclipse.jgit.transport.URIish;
import org.eclipse.jgit.transport.UsernamePasswordCredentialsProvider;
import org.eclipse.jgit.transport.http.HttpConnection;
import org.eclipse.jgit.transport.http.JDKHttpConnectionFactory;
import org.eclipse.jgit.transport.sshd.SshdSessionFactory;
import org.eclipse.jgit.transport.sshd.SshdSessionFactoryBuilder;
import org.eclipse.jgit.util.FS;
import org.eclipse.jgit.util.SystemReader;
import org.jspecify.annotations.Nullable;

/** One connection to a Git server, which resolves a ref and can then download its commit. */
final class GitConnection implements AutoCloseable {
  /** JGit's cache outlives the repositories, so it is kept small. */
  private static final int CACHE_BYTES = 2 * 1024 * 1024;

  /** JGit requires these directories, but nothing is read from them. */
  private static final File NO_DIRECTORY = new File("/nonexistent");

  private static final Pattern COMMIT_ID = Pattern.compile("[0-9a-f]{40}");

  static {
    SystemReader.setInstance(new IsolatedSystem(SystemReader.getInstance()));
    DfsBlockCache.reconfigure(new DfsBlockCacheConfig().setBlockLimit(CACHE_BYTES));
  }

  private final GitRemote remote;
  private final HttpProxySettings httpProxy;
  private final Duration idleTimeout;
  private final URIish url;
  private final HostKeyVerifier hostKeys;
  private final BoundedRepository repository = new BoundedRepository();
  private final Deque<Runnable> cleanup = new ArrayDeque<>();
  private @Nullable FetchConnection connection;

  /** The proxy of the latest request, which a redirect can change. */
  private Optional<HttpProxy> proxy = Optional.empty();

  GitConnection(GitRemote remote, HttpProxySettings httpProxy, Duration idleTimeout)
      throws GitException {
    this.httpProxy = httpProxy;
    this.remote = remote;
    this.idleTimeout = idleTimeout;
    try {
      url = new URIish(remote.spec().url());
    } catch (URISyntaxException e) {
      throw new GitException(HealthReason.FETCH_FAILED, "invalid URL: " + e.getReason());
    }
    hostKeys = new HostKeyVerifier(url, remote.spec().credentials().knownHosts());
  }

  HostKeyVerifier hostKeys() {
    return hostKeys;
  }

  /** Connects and finds a ref, given its full name, a branch or tag name, or a commit ID. */
  Ref resolve(String ref) throws GitException {
    boolean isCommit = COMMIT_ID.matcher(ref).matches();
    List<String> names =
        isCommit
            ? List.of(GitSourceSpec.DEFAULT_BRANCH)
            : ref.startsWith("refs/") || ref.equals(GitSourceSpec.DEFAULT_BRANCH)
                ? List.of(ref)
                : List.of(GitSourceSpec.BRANCH_PREFIX + ref, GitSourceSpec.TAG_PREFIX + ref);
    FetchConnection opened;
    try {
      opened = transport().openFetch(names.stream().map(RefSpec::new).toList());
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      throw classify(e);
    }
    connection = opened;
    cleanup.push(opened::close);
    if (isCommit) {
      return new ObjectIdRef.Unpeeled(Ref.Storage.NETWORK, ref, ObjectId.fromString(ref));
    }
    return names.stream()
        .map(opened::getRef)
        .filter(found -> found != null && found.getObjectId() != null)
        .findFirst()
        .orElseThrow(() ->
            new GitException(
                HealthReason.REF_NOT_FOUND,
                ref.equals(GitSourceSpec.DEFAULT_BRANCH)
                    ? "the repository has no default branch; push a commit, or specify a branch"
                    : "the repository has no ref " + ref + "; " + missingRefHint(ref)));
  }

  private static String missingRefHint(String ref) {
    return ref.matches("refs/(pull|merge-requests)/\\d+/merge")
        ? "the pull request may have conflicts, and Gitea has no such refs; use "
            + ref.replaceFirst("merge$", "head")
        : "push it, or check its name";
  }

  /** Returns the ID of the commit that a ref points to, directly or through an annotated tag. */
  static String commitOf(Ref ref) {
    return Objects.requireNonNullElse(ref.getPeeledObjectId(), ref.getObjectId()).name();
  }

  /** Downloads the commit of a resolved ref, without its history. */
  Checkout download(Ref ref) throws GitException {
    try {
      Objects.requireNonNull(connection).fetch(new CooperativeMonitor(), List.of(ref), Set.of());
      return new Checkout(repository, ref.getObjectId());
    } catch (IOException | RuntimeException e) {
      throw classify(e);
    }
  }

  private Transport transport() throws IOException, GeneralSecurityException, GitException {
    Transport transport = Transport.open(repository, url);
    cleanup.push(transport::close);
    transport.setTimeout(Math.toIntExact(idleTimeout.toSeconds()));
    transport.setDepth(1);
    transport.setTagOpt(TagOpt.NO_TAGS);
    switch (transport) {
      case SshTransport ssh -> ssh.setSshSessionFactory(sshSessions());
      case TransportHttp http -> configure(http);
      default ->
          throw new GitException(HealthReason.FETCH_FAILED, "the URL must use HTTPS, HTTP or SSH");
    }
    return transport;
  }

  private SshdSessionFactory sshSessions() throws GitException {
    List<KeyPair> keys =
        remote.sshKey().isEmpty() ? List.of() : List.of(SshKeys.parsePrivate(remote.sshKey()));
    SshdSessionFactory sessions =
        new SshdSessionFactoryBuilder()
            .setHomeDirectory(NO_DIRECTORY)
            .setSshDirectory(NO_DIRECTORY)
            .setConnectorFactory(null)
            .setPreferredAuthentications("publickey")
            .setDefaultKeysProvider(_ -> keys)
            .setServerKeyDatabase((_, _) -> hostKeys)
            .build(null);
    cleanup.addLast(sessions::close);
    return sessions;
  }

  private void configure(TransportHttp http) throws IOException, GeneralSecurityException {
    GitSourceSpec.Credentials credentials = remote.spec().credentials();
    if (!remote.token().isEmpty()) {
      String username = credentials.username().isEmpty() ? "git" : credentials.username();
      http.setCredentialsProvider(
          new UsernamePasswordCredentialsProvider(username, remote.token()) {
            @Override
            public boolean get(URIish asking, CredentialItem... items) {
              // A redirect must not send the token to another server.
              return url.getHost().equalsIgnoreCase(asking.getHost()) && super.get(asking, items);
            }
          });
    }
    http.setHttpConnectionFactory(
        new JDKHttpConnectionFactory() {
          @Override
          public HttpConnection create(URL target, Proxy jvmDefault) throws IOException {
            proxy = httpProxy.select(target.getProtocol(), target.getHost(), target.getPort());
            HttpConnection created =
                super.create(
                    target,
                    proxy.map(it -> new Proxy(Proxy.Type.HTTP, it.address())).orElse(jvmDefault));
            if (target.getProtocol().equals("https")) {
              try {
                created.configure(
                    null,
                    new TrustManager[] {TrustedCertificateAuthorities.of(credentials.ca())},
                    null);
              } catch (GeneralSecurityException e) {
                throw new SSLException(e);
              }
            }
            return created;
          }
        });
  }

  private GitException classify(Exception failure) {
    List<Throwable> causes =
        Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause).toList();
    Predicate<Class<?>> causedBy = type -> causes.stream().anyMatch(type::isInstance);
    String text =
        causes.stream()
            .map(cause -> String.valueOf(cause.getMessage()))
            .collect(Collectors.joining(" "));
    String through = proxy.map(it -> " (through " + it + ")").orElse("");
    String host = url.getHost() + through;
    Optional<String> notForwarded = proxy.flatMap(it -> it.explain(failure));
    String detail = detail(causes.getLast());
    if (hostKeys.failure().isPresent()) {
      return hostKeys.failure().get();
    } else if (notForwarded.isPresent()) {
      return new GitException(
          HealthReason.UNREACHABLE,
          "cannot connect to " + url.getHost() + ": " + notForwarded.get());
    } else if (repository.hasExceededLimit()
        || causedBy.test(TooLargeObjectInPackException.class)) {
      return new GitException(
          HealthReason.TOO_LARGE,
          "the commit is too large: the limits are %d MiB compressed or per file, and %d files; keep the manifests in a smaller repository or branch"
              .formatted(
                  BoundedRepository.MAX_BYTES / (1024 * 1024), BoundedRepository.MAX_OBJECTS));
    } else if (causedBy.test(InterruptedIOException.class)
        ||
        // JGit ends a read that times out with an interrupt, which closes a virtual thread's
        // socket.
        text.matches("(?is).*(timed out|timeout|closed by interrupt).*")) {
      return new GitException(
          HealthReason.TIMEOUT,
          host + " did not respond in time; check the server, and the firewalls of all managers");
    } else if (proxy.isPresent() && text.contains("not permitted on 'http:")) {
      // Without a tunnel, the response can be that of the proxy or of the server.
      return new GitException(
          HealthReason.AUTHENTICATION_FAILED,
          host
              + " responded with status 403; check the proxy's rules and the source's credentials");
    } else if (text.matches(
        "(?s).*(not authorized|Authentication is required|authentication not supported|not permitted|Cannot log in).*")) {
      // Gitea rejects a token without a challenge, which JGit reports as "not supported".
      return new GitException(
          HealthReason.AUTHENTICATION_FAILED, host + " " + authenticationProblem());
    } else if (causedBy.test(SSLException.class)) {
      return new GitException(
          HealthReason.CERTIFICATE_REJECTED,
          "cannot verify "
              + host
              + " ("
              + detail
              + "); if it uses a private CA, set credentials.ca");
    } else if (causedBy.test(UnknownHostException.class)
        || causedBy.test(java.nio.channels.UnresolvedAddressException.class)
        || causedBy.test(SocketException.class)) {
      return new GitException(
          HealthReason.UNREACHABLE,
          "cannot connect to " + host + " (" + detail + "); check the URL, DNS and firewalls");
    } else if (causedBy.test(NoRemoteRepositoryException.class)) {
      return new GitException(
          HealthReason.REPOSITORY_NOT_FOUND,
          "repository not found; check the URL, and that the credentials can read it");
    } else if (text.contains("not our ref") || text.contains("unadvertised object")) {
      return new GitException(
          HealthReason.REF_NOT_FOUND,
          "the server does not provide the commit; push it to a branch or tag");
    }
    return new GitException(
        HealthReason.FETCH_FAILED,
        "fetch"
            + through
            + " failed ("
            + detail
            + "); check that the URL is a Git repository that uses SHA-1");
  }

  /** The server's text could repeat the token. */
  private String detail(Throwable cause) {
    String text = Objects.requireNonNullElse(cause.getMessage(), cause.getClass().getSimpleName());
    // Object addresses differ between attempts, which would make each failure a new status.
    text = text.replaceAll("@\\p{XDigit}{6,}", "");
    return remote.token().isEmpty() ? text : text.replace(remote.token(), "(hidden)");
  }

  private String authenticationProblem() {
    GitSourceSpec.Credentials credentials = remote.spec().credentials();
    if (remote.token().isEmpty() && remote.sshKey().isEmpty()) {
      return "requires authentication; check the URL, or set credentials."
          + (remote.spec().usesSsh() ? "sshKey" : "token");
    } else if (!remote.token().isEmpty()) {
      return "rejected the token in secret "
          + credentials.token()
          + "; check that it is valid and can read the repository";
    }
    try {
      return "rejected the SSH key; add this deploy key to the repository: "
          + SshKeys.publicKeyOf(remote.sshKey());
    } catch (GitException e) {
      return e.problem();
    }
  }

  @Override
  public void close() {
    cleanup.forEach(Runnable::run);
  }

  /** Lets other virtual threads run while a pack is parsed, and stops after an interrupt. */
  private static final class CooperativeMonitor extends EmptyProgressMonitor {
    @Override
    public void update(int completed) {
      java.util.concurrent.locks.LockSupport.parkNanos(1);
    }

    @Override
    public boolean isCancelled() {
      return Thread.currentThread().isInterrupted();
    }
  }

  /** Keeps JGit from reading the daemon's environment and Git configuration. */
  private static final class IsolatedSystem extends SystemReader.Delegate {
    IsolatedSystem(SystemReader system) {
      super(system);
    }

    @Override
    public @Nullable String getenv(String variable) {
      return null;
    }

    @Override
    public FileBasedConfig openUserConfig(Config parent, FS fs) {
      return new FileBasedConfig(parent, new File(NO_DIRECTORY, "config"), fs) {
        @Override
        public void load() {}

        @Override
        public void save() {}

        @Override
        public boolean isOutdated() {
          return false;
        }
      };
    }

    @Override
    public FileBasedConfig openSystemConfig(Config parent, FS fs) {
      return openUserConfig(parent, fs);
    }

    @Override
    public FileBasedConfig openJGitConfig(Config parent, FS fs) {
      return openUserConfig(parent, fs);
    }
  }
}
