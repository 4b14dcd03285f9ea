package dev.skep.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.skep.server.leader.certificate.TestCertificate;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.Wait;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Serves Git repositories on the loopback interface with the real {@code git http-backend} and the
 * real OpenSSH server. Each protocol starts when its URL is first requested. Only SSH requires
 * root.
 *
 * {@snippet :
 * try (GitServer server = new GitServer(directory)) {
 *   GitServer.Repository shop = server.create("shop");
 *   String commit = shop.write("web.yml", "services: {web: {image: web}}").push("Add web");
 *   skep.run("git", "add", "shop", shop.httpUrl());
 * }
 * }
 */
public final class GitServer implements AutoCloseable {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(30);
  private static final String KEY_STORE_PASSWORD = "test-only";
  private static final String AUTHOR = "ann@example.com";

  /** Keeps the machine's Git configuration out of the tests. */
  private static final Map<String, String> GIT_ENVIRONMENT =
      Map.of(
          "GIT_CONFIG_GLOBAL", "/dev/null",
          "GIT_CONFIG_NOSYSTEM", "1",
          "GIT_AUTHOR_NAME", "Ann",
          "GIT_AUTHOR_EMAIL", AUTHOR,
          "GIT_COMMITTER_NAME", "Ann",
          "GIT_COMMITTER_EMAIL", AUTHOR);

  private final Path directory;
  private final Path root;
  private final InetAddress httpAddress;
  private final ExecutorService handlers = Executors.newCachedThreadPool();
  private final AtomicInteger requests = new AtomicInteger();
  private volatile String authorization = "";
  private volatile boolean responding = true;
  private volatile boolean sendingPacks = true;
  private @Nullable HttpServer http;
  private @Nullable HttpsServer https;
  private @Nullable Process sshd;
  private int sshPort;

  /** Creates a server that keeps its files in a directory. */
  public GitServer(Path directory) {
    this(directory, LOOPBACK);
  }

  /** Creates a server whose HTTP port is on another local address, such as a test bed's gateway. */
  public GitServer(Path directory, InetAddress httpAddress) {
    this.httpAddress = httpAddress;
    this.directory = directory.toAbsolutePath();
    this.root = this.directory.resolve("served");
    run("mkdir", "-p", root.toString());
  }

  /** Creates an empty repository whose default branch is {@code main}. */
  public Repository create(String name) {
    return new Repository(name);
  }

  /** Requires basic authentication for subsequent HTTP and HTTPS requests. */
  public void requireLogin(String username, String password) {
    authorization =
        "Basic " + Base64.getEncoder().encodeToString((username + ":" + password).getBytes(UTF_8));
  }

  /** Sets whether HTTP and HTTPS requests are answered. Other requests stay open indefinitely. */
  public void setResponding(boolean responding) {
    this.responding = responding;
  }

  /**
   * Makes later HTTP and HTTPS requests for a commit stay open indefinitely. Refs are still listed.
   */
  public void stallDownloads() {
    sendingPacks = false;
  }

  /** Returns the number of HTTP and HTTPS requests received so far. */
  public int requests() {
    return requests.get();
  }

  /** Returns the PEM file of the self-signed HTTPS certificate. */
  public Path certificate() {
    httpsPort();
    return directory.resolve("ca.pem");
  }

  /** Allows an SSH public key, in {@code authorized_keys} format, to read all repositories. */
  public void authorize(String publicKey) {
    try {
      Files.writeString(
          directory.resolve("authorized_keys"),
          publicKey.strip() + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the SHA-256 fingerprint of the SSH host key, as {@code ssh-keygen} prints it. */
  public String hostKeyFingerprint() {
    return run("ssh-keygen", "-lf", key("host-key") + ".pub").split(" ", -1)[1];
  }

  /** Returns the number of successful SSH logins since the SSH server last started. */
  public long sshLogins() {
    try {
      return Files.readAllLines(directory.resolve("sshd.log")).stream()
          .filter(line -> line.startsWith("Accepted publickey"))
          .count();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Restarts the SSH server on the same port with a new host key. */
  public void changeHostKey() {
    stopSshd();
    run("rm", key("host-key").toString());
    sshPort();
  }

  /** Returns an allowed signers file with the key that {@link Repository#commitSigned} uses. */
  public Path allowedSigners() {
    String publicKey = run("ssh-keygen", "-yf", key("signing-key").toString());
    return writeFile(directory.resolve("allowed_signers"), AUTHOR + " " + publicKey + "\n");
  }

  @Override
  public void close() {
    handlers.shutdownNow();
    if (http != null) {
      http.stop(0);
    }
    if (https != null) {
      https.stop(0);
    }
    stopSshd();
  }

  /** A served repository and a working copy that pushes to it. */
  public final class Repository {
    private final String name;
    private final Path work;

    private Repository(String name) {
      this.name = name + ".git";
      this.work = directory.resolve("work").resolve(name);
      String served = root.resolve(this.name).toString();
      run("git", "init", "-q", "--template=", "--bare", "-b", "main", served);
      run("git", "init", "-q", "--template=", "-b", "main", work.toString());
      git("remote", "add", "origin", served);
      // By default, each commit and push starts a process that checks whether maintenance is due.
      configure("[maintenance]\nauto = false\n[receive]\nautogc = false\n[core]\nfsync = none\n");
    }

    /** Stores and serves objects without compression, which is slow for large random files. */
    public void disableCompression() {
      configure("[core]\ncompression = 0\n");
    }

    /** Appends settings to the configuration of the served repository and the working copy. */
    private void configure(String settings) {
      try {
        for (Path repository : List.of(root.resolve(name), work.resolve(".git"))) {
          Files.writeString(repository.resolve("config"), settings, StandardOpenOption.APPEND);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** Returns the HTTP URL. */
    public String httpUrl() {
      return "http://" + httpAddress.getHostAddress() + ":" + httpPort() + "/" + name;
    }

    /** Returns the HTTPS URL. Clients must trust {@link GitServer#certificate}. */
    public String httpsUrl() {
      return "https://127.0.0.1:" + httpsPort() + "/" + name;
    }

    /** Returns the SSH URL. This requires root. See also {@link GitServer#authorize}. */
    public String sshUrl() {
      return "ssh://git@127.0.0.1:" + sshPort() + root.resolve(name);
    }

    /** Returns the directory of the working copy. */
    public Path directory() {
      return work;
    }

    /** Writes a file in the working copy, and creates its parent directories. */
    public Repository write(String path, String content) {
      writeFile(work.resolve(path), content);
      return this;
    }

    /** Removes a committed file or directory from the working copy. */
    public Repository delete(String path) {
      git("rm", "-qrf", path);
      return this;
    }

    /** Commits all changes, if any, and returns the full ID of the new commit. */
    public String commit(String message) {
      git("add", "-A");
      git("commit", "-q", "--allow-empty", "-m", message);
      return git("rev-parse", "HEAD");
    }

    /** Commits like {@link #commit}, with an SSH signature. */
    public String commitSigned(String message) {
      commit(message);
      String sign = "--gpg-sign=" + key("signing-key");
      git("-c", "gpg.format=ssh", "commit", "-q", "--amend", "--allow-empty", "--no-edit", sign);
      return git("rev-parse", "HEAD");
    }

    /** Commits all changes, pushes the current branch, and returns the full ID of the commit. */
    public String push(String message) {
      String commit = commit(message);
      push();
      return commit;
    }

    /** Pushes the current branch and all tags. */
    public void push() {
      git("push", "-q", "--tags", "origin", "HEAD");
    }

    /** Pushes the current branch and all tags, even if that discards commits. */
    public void forcePush() {
      git("push", "-q", "--force", "--tags", "origin", "HEAD");
    }

    /** Runs Git in the working copy, and returns its output without surrounding white space. */
    public String git(String... arguments) {
      List<String> command = new ArrayList<>(List.of("git", "-C", work.toString()));
      command.addAll(List.of(arguments));
      return run(command.toArray(String[]::new));
    }
  }

  private int httpPort() {
    try {
      if (http == null) {
        http = HttpServer.create(new InetSocketAddress(httpAddress, 0), 0);
        start(http);
      }
      return http.getAddress().getPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private int httpsPort() {
    try {
      if (https == null) {
        https = HttpsServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
        https.setHttpsConfigurator(new HttpsConfigurator(createTlsContext()));
        start(https);
      }
      return https.getAddress().getPort();
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException("cannot start the HTTPS server", e);
    }
  }

  private SSLContext createTlsContext() throws IOException, GeneralSecurityException {
    TestCertificate identity = TestCertificate.of(LOOPBACK.getHostAddress());
    writeFile(directory.resolve("ca.pem"), identity.pem());
    char[] password = KEY_STORE_PASSWORD.toCharArray();
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, password);
    store.setKeyEntry(
        "git", identity.key().getPrivate(), password, new Certificate[] {identity.certificate()});
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, password);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    return context;
  }

  private void start(HttpServer server) {
    server.setExecutor(handlers);
    server.createContext("/", this::handle);
    server.start();
  }

  private void handle(HttpExchange exchange) throws IOException {
    requests.incrementAndGet();
    if (!responding) {
      // The connection stays open until the client gives up or the server stops.
      return;
    }
    try (exchange) {
      if (authorization.isEmpty() || authorization.equals(header(exchange, "Authorization"))) {
        runBackend(exchange);
      } else {
        exchange.getResponseHeaders().add("WWW-Authenticate", "Basic realm=\"git\"");
        exchange.sendResponseHeaders(401, -1);
      }
    }
  }

  /** Answers a request with {@code git http-backend}, which is a CGI program (RFC 3875). */
  private void runBackend(HttpExchange exchange) throws IOException {
    byte[] body = exchange.getRequestBody().readAllBytes();
    Map<String, String> variables = new HashMap<>(GIT_ENVIRONMENT);
    variables.put("GIT_PROJECT_ROOT", root.toString());
    variables.put("GIT_HTTP_EXPORT_ALL", "1");
    variables.put("GIT_PROTOCOL", header(exchange, "Git-Protocol"));
    variables.put("REQUEST_METHOD", exchange.getRequestMethod());
    variables.put("PATH_INFO", exchange.getRequestURI().getPath());
    variables.put(
        "QUERY_STRING", Objects.requireNonNullElse(exchange.getRequestURI().getRawQuery(), ""));
    variables.put("CONTENT_TYPE", header(exchange, "Content-Type"));
    variables.put("CONTENT_LENGTH", String.valueOf(body.length));
    variables.put("HTTP_CONTENT_ENCODING", header(exchange, "Content-Encoding"));
    Process backend =
        Command.of("git", "http-backend")
            .withEnvironment(variables)
            .processBuilder()
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try (InputStream response = backend.getInputStream()) {
      try (var request = backend.getOutputStream()) {
        request.write(body);
      }
      int status = 200;
      for (String line = readLine(response); !line.isEmpty(); line = readLine(response)) {
        String[] field = line.split(": ", 2);
        if (field[0].equals("Status")) {
          status = Integer.parseInt(field[1].substring(0, 3));
        } else {
          exchange.getResponseHeaders().add(field[0], field[1]);
        }
      }
      byte[] content = response.readAllBytes();
      // Closing the server interrupts the thread.
      while (!sendingPacks
          && new String(content, ISO_8859_1).contains("PACK")
          && !Thread.currentThread().isInterrupted()) {
        LockSupport.park();
      }
      exchange.sendResponseHeaders(status, 0);
      exchange.getResponseBody().write(content);
    } finally {
      backend.destroy();
    }
  }

  private static String header(HttpExchange exchange, String name) {
    return Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst(name), "");
  }

  private static String readLine(InputStream stream) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = stream.read(); next >= 0 && next != '\n'; next = stream.read()) {
      line.write(next);
    }
    return line.toString(ISO_8859_1).strip();
  }

  private int sshPort() {
    try {
      if (sshPort == 0) {
        sshPort = ReservedPorts.reserve();
      }
      if (sshd == null) {
        startSshd();
      }
      return sshPort;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts sshd in a mount namespace, so that its accounts do not exist on the machine. */
  private void startSshd() throws IOException {
    Prerequisites.requireRoot("the SSH server");
    Path unpacked = directory.resolve("openssh");
    Path executable =
        Command.find("sshd")
            .or(() -> Command.find(unpacked.resolve("usr/sbin/sshd").toString()))
            .orElseGet(() -> Prerequisites.unpackSshd(unpacked));
    // The kernel would detach a mount on /etc/passwd itself if a package added a user meanwhile.
    Path etc = directory.resolve("etc");
    writeFile(
        etc.resolve("passwd"),
        "git:*:0:0::%s:/usr/bin/git-shell\nsshd:*:65534:65534::/run/sshd:/bin/false\n"
            .formatted(root));
    StringBuilder settings =
        new StringBuilder(
            """
            ListenAddress 127.0.0.1:%s
            HostKey "%s"
            AuthorizedKeysFile "%s/authorized_keys"
            AuthenticationMethods publickey
            DisableForwarding yes
            AcceptEnv GIT_PROTOCOL
            StrictModes no
            PidFile none
            """
                .formatted(sshPort, key("host-key"), directory));
    // Recent versions consist of several programs, and delay clients that fail to authenticate.
    Path helpers = executable.resolveSibling("../lib/openssh").normalize();
    if (Files.exists(helpers.resolve("sshd-session"))) {
      settings.append("PerSourcePenalties no\n");
      settings.append("SshdSessionPath ").append(helpers).append("/sshd-session\n");
    }
    if (Files.exists(helpers.resolve("sshd-auth"))) {
      settings.append("SshdAuthPath ").append(helpers).append("/sshd-auth\n");
    }
    Path configuration = writeFile(directory.resolve("sshd_config"), settings.toString());
    String script =
        """
        mount --bind "$2" /etc
        mount -t tmpfs -o mode=755 run /run
        mkdir /run/sshd
        exec "$0" -De -f "$1"
        """;
    Path log = directory.resolve("sshd.log");
    Process process =
        Command.of(
                List.of("unshare", "--mount", "sh", "-ec", script),
                executable.toString(),
                configuration.toString(),
                etc.toString())
            .processBuilder()
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    sshd = process;
    if (!Wait.until(STARTUP_TIMEOUT, () -> !process.isAlive() || acceptsSsh())
        || !process.isAlive()) {
      throw new AssertionError("sshd did not start: " + Files.readString(log));
    }
  }

  private boolean acceptsSsh() {
    try (Socket connection = new Socket(LOOPBACK, sshPort)) {
      return connection.isConnected();
    } catch (IOException notListening) {
      return false;
    }
  }

  private void stopSshd() {
    if (sshd != null) {
      sshd.descendants().forEach(ProcessHandle::destroyForcibly);
      sshd.destroyForcibly().onExit().join();
      sshd = null;
    }
  }

  /** Returns the file of an Ed25519 private key, which is generated on first use. */
  private Path key(String name) {
    Path file = directory.resolve(name);
    if (!Files.exists(file)) {
      run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", file.toString());
    }
    return file;
  }

  private static Path writeFile(Path file, String content) {
    try {
      Files.createDirectories(file.resolveSibling(""));
      return Files.writeString(file, content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String run(String... command) {
    return Command.of(command).withEnvironment(GIT_ENVIRONMENT).run().orThrow().stdout().strip();
  }
}
