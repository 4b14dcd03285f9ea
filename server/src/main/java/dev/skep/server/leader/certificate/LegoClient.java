package dev.skep.server.leader.certificate;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Ingress;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.SecretRedactor;
import dev.skep.api.value.RegistryLogin;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.store.SecretText;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeException;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.shredzone.acme4j.util.CSRBuilder;

/**
 * Orders a certificate with the DNS-01 challenge, by running lego in a one-off container on the
 * leader's node. lego gets a certificate request, the account key and the provider's variables, but
 * never the certificate's key. All methods block.
 */
final class LegoClient {
  /** A new run stops the container that a crashed daemon has left on the node. */
  static final String CONTAINER = "skep-lego";

  /** The records of some providers take 15 minutes to reach their name servers. */
  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  /**
   * Prints the chain. The arguments are the account's directory, the chain's file, and lego's
   * flags. An account file without a registration makes lego look up the account by its key, so the
   * email address is only a directory name. The official image has lego in its root directory.
   */
  static final String SCRIPT =
      """
      set -eu
      PATH=$PATH:/
      account=accounts/$1/skep chain=certificates/$2.crt
      shift 2
      version=$(lego --version) || exit %1$d
      case $version in *"version "[5-9].* | *"version v"[5-9].*) exit %1$d ;; esac
      cd /run/skep
      mkdir -p "$account/keys"
      echo '{}' >"$account/account.json"
      printf %%s "$SKEP_ACCOUNT_KEY" >"$account/keys/skep.key"
      printf %%s "$SKEP_REQUEST" >request.pem
      if [ -n "$SKEP_CA" ]; then
        printf %%s "$SKEP_CA" >ca.pem
        export LEGO_CA_CERTIFICATES="$PWD/ca.pem"
      fi
      unset SKEP_ACCOUNT_KEY SKEP_REQUEST SKEP_CA
      lego --path=. --email=skep --accept-tos --csr=request.pem "$@" run >&2
      cat "$chain"
      """
          .formatted(LegoOutput.UNSUPPORTED_IMAGE);

  private final ClusterAccess cluster;
  private final ClusterState state;
  private final NodeVolumes.Connector engines;
  private final Id node;
  private final Ingress.Acme acme;
  private final Ingress.DnsChallenge dns;
  private final Map<String, String> secrets = new HashMap<>();

  /**
   * Reads the provider's secrets.
   *
   * @param state a state whose Ingress has a DNS provider
   */
  LegoClient(ClusterAccess cluster, ClusterState state, NodeVolumes.Connector engines, Id node)
      throws IssuanceException {
    this.cluster = cluster;
    this.state = state;
    this.engines = engines;
    this.node = node;
    this.acme = state.ingress().acme();
    this.dns = Objects.requireNonNull(acme.dns());
    for (Map.Entry<String, String> variable : new TreeMap<>(dns.secrets()).entrySet()) {
      secrets.put(variable.getKey(), readSecret(variable.getKey(), variable.getValue()));
    }
  }

  /** The error omits the name, because users sometimes enter the credential instead. */
  private String readSecret(String variable, String name) throws IssuanceException {
    String subject = "the secret in acme.dns.secrets.%s of the Ingress".formatted(variable);
    Bytes content =
        cluster
            .readSecret(name)
            .orElseThrow(() ->
                unavailable(subject + " does not exist; create it with 'skep secret create'"));
    return SecretText.of(content)
        .orElseThrow(() -> unavailable(subject + " must contain text in UTF-8"));
  }

  /**
   * Returns the chain of a new certificate, leaf first.
   *
   * @param accountKey the key of an account that exists on the ACME server
   */
  List<X509Certificate> order(String host, KeyPair key, PrivateKey accountKey)
      throws IssuanceException {
    Map<String, String> environment = new HashMap<>(dns.environment());
    environment.putAll(secrets);
    environment.put("SKEP_ACCOUNT_KEY", Pem.sec1(accountKey));
    environment.put("SKEP_REQUEST", certificateRequest(host, key));
    environment.put("SKEP_CA", acme.ca());
    ContainerRunner.Exit exit =
        run(
            new ContainerRunner.Request(
                CONTAINER,
                CONTAINER,
                dns.image(),
                command(host),
                environment,
                List.of(),
                Bytes.EMPTY,
                TIMEOUT));
    if (exit.code() != 0) {
      throw LegoOutput.classify(exit, dns, secrets.values());
    }
    try {
      return ServerCertificate.parseChain(exit.stdout());
    } catch (IllegalArgumentException e) {
      throw new IssuanceException(
          Reason.ORDER_FAILED, "the output of lego is unusable: " + e.getMessage());
    }
  }

  private List<String> command(String host) {
    String server = URI.create(acme.directory()).getAuthority().replace(':', '_');
    List<String> command =
        new ArrayList<>(List.of("sh", "-c", SCRIPT, "sh", server, host.replace('*', '_')));
    command.add("--server=" + acme.directory());
    command.add("--dns=" + dns.provider());
    dns.resolvers().forEach(resolver -> command.add("--dns.resolvers=" + resolver));
    return command;
  }

  private ContainerRunner.Exit run(ContainerRunner.Request request) throws IssuanceException {
    List<RegistryCredentials> logins =
        RegistryLogin.candidates(dns.image(), List.of(), state.cluster().orElseThrow().logins())
            .stream()
            .map(it -> new RegistryCredentials(cluster.decrypt(it.credentials()), it.describe()))
            .toList();
    try (NodeVolumes engine = NodeVolumes.connect(engines, state, node)) {
      engine.run(store -> store.containers().pullIfMissing(dns.image(), logins));
      return engine.get(store -> store.containers().run(request));
    } catch (VolumeException e) {
      String detail = SecretRedactor.redact(String.valueOf(e.getMessage()), secrets.values());
      throw unavailable("cannot run lego from image %s: %s".formatted(dns.image(), detail));
    }
  }

  private static String certificateRequest(String host, KeyPair key) {
    StringWriter pem = new StringWriter();
    CSRBuilder request = new CSRBuilder();
    request.addDomain(host);
    try {
      request.sign(key);
      request.write(pem);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot encode the certificate request", e);
    }
    return pem.toString();
  }

  private static IssuanceException unavailable(String message) {
    return new IssuanceException(Reason.LEGO_UNAVAILABLE, message);
  }
}
