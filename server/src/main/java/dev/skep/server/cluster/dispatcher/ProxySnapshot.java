package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Bytes;
import dev.skep.api.access.ReservedEndpoints;
import dev.skep.api.model.AcmeAccount;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Node;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteSuspension;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PasswordFile;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.ProxyConfig.ProxyRoute;
import dev.skep.api.wire.agent.ProxyConfig.VirtualHost;
import dev.skep.controllers.network.EarlierPorts;
import dev.skep.server.cluster.pki.TemporaryCertificate;
import dev.skep.server.cluster.store.Decryptor;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The proxy configuration of one cluster state, which is the same for all nodes.
 *
 * @param revision the revision of that state
 * @param certificates the PEM file with the chain and key of each certificate, and the maintenance
 *     pages, by digest
 */
record ProxySnapshot(long revision, ProxyConfig config, Map<String, Bytes> certificates) {

  private static final Logger LOG = LoggerFactory.getLogger(ProxySnapshot.class);

  /**
   * Derives the configuration from a state.
   *
   * @param known the certificates of an earlier snapshot, which need not be decrypted again
   * @param temporary supplies the certificate of the hosts that wait for an HTTP-01 challenge
   */
  static ProxySnapshot of(
      ClusterState state,
      Decryptor decryptor,
      Map<String, Bytes> known,
      Supplier<TemporaryCertificate> temporary) {
    Map<String, Bytes> certificates = new HashMap<>();
    List<VirtualHost> hosts = new ArrayList<>();
    Map<String, List<ServiceRoute>> byHost =
        state.routes().stream()
            .collect(
                Collectors.groupingBy(
                    entry -> entry.route().host(), TreeMap::new, Collectors.toList()));
    loadPages(state, decryptor, known, certificates);
    // A suspended host without routes keeps its certificate, and also answers plain HTTP.
    state.suspensions().forEach(it -> byHost.putIfAbsent(it.host(), List.of()));
    byHost.forEach((host, routes) -> {
      Route first = routes.isEmpty() ? Route.of(host, 0) : routes.getFirst().route();
      Route.Issuer issuer = routes.isEmpty() ? Route.Issuer.NONE : first.issuer();
      String digest =
          CertificateNames.servedFor(state, first)
              .map(RouteCertificate::issued)
              .flatMap(issued -> load(host, issued, decryptor, known, certificates))
              .orElseGet(() -> usesHttp01(state, host) ? load(temporary.get(), certificates) : "");
      hosts.add(
          new VirtualHost(
              host,
              issuer,
              digest,
              routes.stream().map(entry -> route(state, entry, decryptor)).toList(),
              state
                  .suspension(host)
                  .map(it -> new ProxyConfig.Suspension(it.meta().version(), it.allow()))
                  .orElse(null)));
    });
    // A host without routes gets neither the routes nor the certificate of its wildcard.
    ReservedEndpoints.dashboardHosts(state, state.settings()).stream()
        .filter(host -> !byHost.containsKey(host) && byHost.containsKey(Route.wildcardOf(host)))
        .forEach(host -> hosts.add(new VirtualHost(host, Route.Issuer.NONE, "", List.of())));
    hosts.sort(Comparator.comparing(VirtualHost::name));
    Ingress.Spec ingress = state.ingress();
    return new ProxySnapshot(
        state.revision().value(),
        new ProxyConfig(
            ingress.httpsPort(),
            ingress.trustedProxies(),
            ingress.proxyProtocol(),
            ingress.accessLog(),
            state.acmeAccount().map(AcmeAccount::thumbprint).orElse(""),
            hosts,
            ingress.persistConfig()),
        Map.copyOf(certificates));
  }

  /** Returns whether a change can affect the configuration. */
  static boolean isAffectedBy(Change change, ClusterState state) {
    return switch (change) {
      // The restart of an outdated task keeps its port.
      case Change.Created(Task task) ->
          state
              .service(task.service())
              .filter(service -> !service.revision().equals(task.revision()))
              .flatMap(service -> state.spec(service.id()))
              .filter(ServiceSpec::isProxied)
              .isPresent();
      case Change.Updated(Service before, Service after) ->
          !before.revision().equals(after.revision()) || before.isRemoving() != after.isRemoving();
      case Change.Updated(RouteCertificate before, RouteCertificate after) ->
          !Objects.equals(before.issued(), after.issued());
      case Change.Updated(Cluster before, Cluster after) ->
          !Objects.equals(before.spec().dashboard(), after.spec().dashboard());
      case Change.Updated(Node before, Node after) ->
          !Objects.equals(before.manager(), after.manager());
      default ->
          switch (change.resource()) {
            case Service _, Ingress _, RouteCertificate _, AcmeAccount _, RouteSuspension _ -> true;
            case null, default -> false;
          };
    };
  }

  /** Adds the pages to {@code files}. Concurrent requests can exceed the limit on their number. */
  private static void loadPages(
      ClusterState state, Decryptor decryptor, Map<String, Bytes> known, Map<String, Bytes> files) {
    Map<String, PayloadVersion> pages = new TreeMap<>();
    state
        .activeSpecs()
        .flatMap(ServiceSpec::pages)
        .flatMap(page ->
            Optional.ofNullable(page.object())
                .flatMap(id -> state.payload(Kind.CONFIG, id))
                .flatMap(config -> config.version(page.digest()))
                .stream())
        .filter(page -> page.sizeBytes() <= Route.MAX_PAGE_BYTES)
        .forEach(page -> pages.put(page.digest(), page));
    for (PayloadVersion page :
        pages.values().stream().limit(Route.MAX_PAGES_PER_CLUSTER).toList()) {
      try {
        files.put(
            page.digest(),
            Objects.requireNonNullElseGet(known.get(page.digest()), () -> decryptor.decrypt(page)));
      } catch (IllegalStateException e) {
        LOG.warn("cannot decrypt a maintenance page: {}", e.getMessage());
      }
    }
  }

  private static boolean usesHttp01(ClusterState state, String host) {
    return CertificateSource.of(state, host).filter(CertificateSource::isAcme).isPresent();
  }

  private static String load(TemporaryCertificate temporary, Map<String, Bytes> files) {
    String digest = sha256(temporary.certificate());
    files.put(digest, Bytes.utf8(temporary.certificate() + temporary.key()));
    return digest;
  }

  /** Adds a certificate's file to {@code files}, and returns its digest. */
  private static Optional<String> load(
      String host,
      RouteCertificate.Issued issued,
      Decryptor decryptor,
      Map<String, Bytes> known,
      Map<String, Bytes> files) {
    // The chain identifies the key, so the digest reveals nothing about the key itself.
    String digest = sha256(issued.chain());
    try {
      @Nullable Bytes file = files.getOrDefault(digest, known.get(digest));
      files.put(
          digest,
          file != null
              ? file
              : Bytes.utf8(issued.chain().strip() + "\n" + decryptor.decryptString(issued.key())));
      return Optional.of(digest);
    } catch (IllegalStateException e) {
      LOG.warn("cannot decrypt the certificate key of {}: {}", host, e.getMessage());
      return Optional.empty();
    }
  }

  private static String sha256(String pem) {
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-256").digest(Bytes.utf8(pem).toArray()));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every Java runtime has SHA-256", e);
    }
  }

  private static ProxyRoute route(ClusterState state, ServiceRoute entry, Decryptor decryptor) {
    PasswordFile users =
        Optional.ofNullable(entry.route().basicAuth())
            .flatMap(secret ->
                Optional.ofNullable(secret.object())
                    .flatMap(state::secret)
                    .flatMap(found -> found.version(secret.digest())))
            .map(version -> users(version, decryptor))
            .orElse(PasswordFile.EMPTY);
    boolean checksUpdates = state.spec(entry.service()).map(ServiceSpec::rollout).isPresent();
    return new ProxyRoute(
        entry.service(),
        entry.serviceName(),
        entry.route(),
        users,
        checksUpdates,
        EarlierPorts.of(state, entry.service(), entry.route()));
  }

  private static PasswordFile users(PayloadVersion version, Decryptor decryptor) {
    try {
      return PasswordFile.parse(decryptor.decrypt(version));
    } catch (IllegalArgumentException | IllegalStateException e) {
      // The route then rejects all requests, and its status reports the reason.
      return PasswordFile.EMPTY;
    }
  }

  /** Returns a description that omits the keys. */
  @Override
  public String toString() {
    return "ProxySnapshot[revision " + revision + "]";
  }
}
