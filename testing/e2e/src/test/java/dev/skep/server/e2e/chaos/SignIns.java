package dev.skep.server.e2e.chaos;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.leader.identity.FakeProvider;
import dev.skep.server.leader.webhook.TlsReceiver;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A pipeline that signs in with the ID tokens of an identity provider. */
final class SignIns implements AutoCloseable {
  private final ChaosCluster cluster;
  private final Recorder recorder;
  private final FakeProvider provider;
  private volatile String pin = "";

  SignIns(ChaosCluster cluster, Recorder recorder) {
    this.cluster = cluster;
    this.recorder = recorder;
    this.provider = new FakeProvider(cluster.bed().gateway());
  }

  /** Returns the provider's manifest. */
  String manifest() {
    return """
    apiVersion: skep.dev/v1
    kind: IdentityProvider
    metadata: {name: ci}
    spec:
      issuer: %s
      ca: %s
      rules: [{name: shop, audience: skep, claims: {sub: 42}, role: viewer}]
    """
        .formatted(provider.issuer(), JsonWriter.compact(Tree.of(TlsReceiver.ca())));
  }

  /** Reads the CA pin from the applied provider, and checks that a sign-in works. */
  void start() {
    String login =
        cluster.getFromAny("/identityproviders/ci").orElseThrow().path("login").asString();
    pin = login.substring(login.lastIndexOf(' ') + 1);
    exchange(cluster.availableManager(), provider.sign("skep", Map.of())).orThrow();
  }

  /** Presents one ID token to all managers concurrently, sometimes after a rotation of the key. */
  void exchangeEverywhere(boolean rotate) {
    if (rotate) {
      provider.rotateKey();
    }
    Instant start = Instant.now();
    String token = provider.sign("skep", Map.of());
    List<CompletableFuture<ExecResult>> attempts =
        cluster.managers().stream()
            .map(host ->
                CompletableFuture.supplyAsync(
                    () -> exchange(host, token), Thread::startVirtualThread))
            .toList();
    long sessions = attempts.stream().filter(it -> it.join().succeeded()).count();
    recorder.add(new Event.TokenExchange(start, sessions));
  }

  private ExecResult exchange(Host host, String token) {
    return cluster.skepWithInput(
        token,
        host,
        "login",
        "--id-token-stdin",
        "--host=https://" + host.address(),
        "--ca-pin=" + pin);
  }

  @Override
  public void close() {
    provider.close();
  }
}
