package dev.skep.api.wire.compose;

import dev.skep.api.model.Ingress;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import org.jspecify.annotations.Nullable;

/** Converts the proxy's settings to the {@code spec} of an Ingress manifest. */
public final class IngressSpecs {
  private IngressSpecs() {}

  /** Returns the spec with its default values filled in. Empty lists and strings are omitted. */
  public static Mapping toTree(Ingress.Spec spec) {
    Ingress.Acme acme = spec.acme();
    return new JsonObjectBuilder()
        .put("image", Tree.of(spec.image()))
        .putIfNotEmpty(
            "placement",
            new JsonObjectBuilder()
                .putIfNotEmpty("constraints", Tree.ofStrings(spec.constraints()))
                .build())
        .put("httpPort", Tree.of(spec.httpPort()))
        .put("httpsPort", Tree.of(spec.httpsPort()))
        .putIfNotEmpty("trustedProxies", Tree.ofStrings(spec.trustedProxies()))
        .putIfNotEmpty("proxyProtocol", Tree.ofStrings(spec.proxyProtocol()))
        .put("accessLog", Tree.of(spec.accessLog()))
        .put("persistConfig", Tree.of(spec.persistConfig()))
        .put(
            "acme",
            new JsonObjectBuilder()
                .put("directory", Tree.of(acme.directory()))
                .putIfNotEmpty("email", Tree.of(acme.email()))
                .putIfNotEmpty("ca", Tree.of(acme.ca()))
                .put("selfCheck", Tree.of(acme.selfCheck()))
                .putIfNotEmpty("dns", toTree(acme.dns()))
                .build())
        .build();
  }

  private static Mapping toTree(Ingress.@Nullable DnsChallenge dns) {
    return dns == null
        ? new JsonObjectBuilder().build()
        : new JsonObjectBuilder()
            .put("provider", Tree.of(dns.provider()))
            .put("hosts", Tree.ofStrings(dns.hosts()))
            .putIfNotEmpty("environment", Tree.ofSortedStringMap(dns.environment()))
            .putIfNotEmpty("secrets", Tree.ofSortedStringMap(dns.secrets()))
            .putIfNotEmpty("resolvers", Tree.ofStrings(dns.resolvers()))
            .put("image", Tree.of(dns.image()))
            .build();
  }
}
