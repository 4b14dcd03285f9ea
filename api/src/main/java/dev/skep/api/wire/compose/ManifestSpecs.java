package dev.skep.api.wire.compose;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Policy;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import java.util.Locale;
import java.util.TreeMap;

/**
 * Converts stored objects to the {@code spec} of their manifests. Views, exports and diffs all use
 * these specs. Applying an object's spec must leave the object unchanged.
 *
 * <p>Nothing is redacted here. The content of secrets and configs is never included, because it is
 * stored separately.
 */
public final class ManifestSpecs {
  private ManifestSpecs() {}

  /**
   * Returns the {@code spec} of an object's manifest.
   *
   * @throws IllegalArgumentException if the object's kind is not a manifest kind
   */
  public static Tree of(Resource object) {
    ManifestKind kind =
        ManifestKind.declaring(object.kind())
            .filter(found -> found.storedKind() == object.kind())
            .orElseThrow(
                () -> new IllegalArgumentException(object.kind() + " is not a manifest kind"));
    return switch (kind) {
      case CLUSTER -> cluster(((Cluster) object).spec());
      case NODE -> node((Node) object);
      case NETWORK -> RecordMapper.writeSparse(((Network) object).spec());
      case SECRET, CONFIG -> payload((Payload) object);
      case POLICY -> policy((Policy) object);
      case NOTIFICATION -> notification(((Notification) object).spec());
      case IDENTITYPROVIDER -> identityProvider(((IdentityProvider) object).spec());
      case GITSOURCE -> GitSourceSpecs.toTree(((GitSource) object).spec());
      case BACKUP -> BackupSpecs.toTree(((ScheduledBackup) object).spec());
      case INGRESS -> IngressSpecs.toTree(((Ingress) object).spec());
      case FLOATINGADDRESS -> floatingAddress(((FloatingAddress) object).spec());
      case STACK -> JsonReader.read(((Stack) object).manifest());
    };
  }

  /**
   * Returns whether an update may have changed something that a manifest declares, and not only the
   * object's status.
   */
  public static boolean mayDiffer(Resource before, Resource after) {
    if (before.meta().version() == after.meta().version()
        || ManifestKind.declaring(after.kind()).isEmpty()) {
      return false;
    }
    return switch (after) {
      // Their specs refer to service revisions and content, which are separate resources.
      case Service _, Stack _, Payload _ -> true;
      default ->
          !before.meta().labels().equals(after.meta().labels())
              || !JsonWriter.compact(of(before)).equals(JsonWriter.compact(of(after)));
    };
  }

  private static Tree cluster(Cluster.Spec spec) {
    return new JsonObjectBuilder()
        .put("heartbeatPeriod", Tree.of(ComposeValues.duration(spec.heartbeatPeriod())))
        .put("missedHeartbeats", Tree.of(spec.missedHeartbeats()))
        .put("taskHistoryLimit", Tree.of(spec.taskHistoryLimit()))
        .put("addressPools", Tree.ofStrings(spec.addressPools()))
        .put("subnetSize", Tree.of(spec.subnetSize()))
        .put("certificateExpiry", Tree.of(ComposeValues.duration(spec.certificateExpiry())))
        .put("encryptNetworks", Tree.of(spec.encryptNetworks()))
        .put("autoRebalance", Tree.of(spec.autoRebalance()))
        .put("drainTimeout", Tree.of(ComposeValues.duration(spec.effectiveDrainTimeout())))
        .put("logLimit", Tree.of(ComposeValues.bytes(spec.effectiveLogLimitBytes())))
        .put("dashboard", dashboard(spec.effectiveDashboard()))
        .build();
  }

  private static Tree dashboard(DashboardSpec spec) {
    JsonObjectBuilder fields = new JsonObjectBuilder().put("enabled", Tree.of(spec.enabled()));
    if (spec.enabled()) {
      fields.put("port", Tree.of(spec.port()));
    }
    return fields
        .putIfNotEmpty("hosts", Tree.ofStrings(spec.hosts()))
        .putIfNotEmpty("tlsCertificate", Tree.of(spec.tlsCertificate()))
        .putIfNotEmpty("tlsKey", Tree.of(spec.tlsKey()))
        .build();
  }

  private static Tree node(Node node) {
    return new JsonObjectBuilder()
        .put("availability", Tree.of(node.availability().name().toLowerCase(Locale.ROOT)))
        .put("role", Tree.of(node.role().name().toLowerCase(Locale.ROOT)))
        .putIfNotEmpty("dedicated", Tree.of(node.dedicated()))
        .build();
  }

  private static Tree payload(Payload payload) {
    return new JsonObjectBuilder()
        .putIfNotEmpty("templateDriver", Tree.of(payload.templateDriver()))
        .build();
  }

  private static Tree policy(Policy policy) {
    return new JsonObjectBuilder()
        .put("message", Tree.of(policy.message()))
        .put("enforce", Tree.of(policy.enforce().wireName()))
        .putIfNotEmpty("appliesTo", Tree.ofStringMap(policy.appliesTo()))
        .put("schema", JsonReader.read(policy.schema()))
        .build();
  }

  private static Tree notification(Notification.Spec spec) {
    JsonObjectBuilder fields = new JsonObjectBuilder();
    if (spec.alerts()) {
      fields.put("alerts", Tree.of(true));
    }
    if (spec.email() != null) {
      fields.put("email", email(spec.email()));
    }
    fields
        .putIfNotEmpty("url", Tree.of(spec.url()))
        .putIfNotEmpty(
            "kinds", Tree.ofStrings(spec.kinds().stream().map(Kind::argumentName).toList()))
        .putIfNotEmpty("names", Tree.ofStrings(spec.names()))
        .putIfNotEmpty("reasons", Tree.ofStrings(spec.reasons()))
        .putIfNotEmpty("headers", Tree.ofStringMap(spec.headers()))
        .putIfNotEmpty("signingKey", Tree.of(spec.signingKey()))
        .putIfNotEmpty("ca", Tree.of(spec.ca()));
    if (!spec.body().isEmpty()) {
      fields.put("body", JsonReader.read(spec.body()));
    }
    if (spec.heartbeat() != null) {
      fields.put("heartbeat", heartbeat(spec.heartbeat()));
    }
    return fields.build();
  }

  private static Tree email(Notification.Email email) {
    return new JsonObjectBuilder()
        .put("host", Tree.of(email.host()))
        .put("port", Tree.of(email.port()))
        .put("tls", Tree.of(email.tls().name().toLowerCase(Locale.ROOT)))
        .putIfNotEmpty("username", Tree.of(email.username()))
        .putIfNotEmpty("password", Tree.of(email.password()))
        .put("from", Tree.of(email.from()))
        .put("to", Tree.ofStrings(email.to()))
        .build();
  }

  private static Tree heartbeat(Notification.Heartbeat heartbeat) {
    return new JsonObjectBuilder()
        .put("url", Tree.of(heartbeat.url()))
        .put("interval", Tree.of(ComposeValues.duration(heartbeat.interval())))
        .putIfNotEmpty("ca", Tree.of(heartbeat.ca()))
        .build();
  }

  private static Tree identityProvider(IdentityProvider.Spec spec) {
    JsonObjectBuilder fields = new JsonObjectBuilder().put("issuer", Tree.of(spec.issuer()));
    if (!spec.clientId().isEmpty()) {
      fields
          .put("clientId", Tree.of(spec.clientId()))
          .putIfNotEmpty("clientSecret", Tree.of(spec.clientSecret()))
          .put("scopes", Tree.ofStrings(spec.scopes()))
          .put("renewInterval", Tree.of(ComposeValues.duration(spec.renewInterval())));
    }
    return fields
        .putIfNotEmpty("ca", Tree.of(spec.ca()))
        .put("rules", Tree.of(spec.rules().stream().map(ManifestSpecs::rule).toList()))
        .build();
  }

  private static Tree rule(IdentityProvider.Rule rule) {
    JsonObjectBuilder claims = new JsonObjectBuilder();
    new TreeMap<>(rule.claims())
        .forEach((name, values) -> claims.put(name, Tree.ofStrings(values)));
    JsonObjectBuilder fields =
        new JsonObjectBuilder()
            .put("name", Tree.of(rule.name()))
            .putIfNotEmpty("audience", Tree.of(rule.audience()))
            .put("claims", claims.build());
    return GitSourceSpecs.putAccess(fields, rule.access())
        .putIfNotEmpty("createTokens", Tree.of(rule.createTokens()))
        .build();
  }

  private static Tree floatingAddress(FloatingAddress.Spec spec) {
    JsonObjectBuilder fields =
        new JsonObjectBuilder()
            .putIfNotEmpty("address", Tree.of(spec.address()))
            .putIfNotEmpty("interface", Tree.of(spec.interfaceName()))
            .putIfNotEmpty(
                "placement",
                new JsonObjectBuilder()
                    .putIfNotEmpty("constraints", Tree.ofStrings(spec.constraints()))
                    .build());
    if (spec.onMove() != null) {
      fields.put("onMove", hook(spec.onMove()));
    }
    return fields.build();
  }

  private static Tree hook(FloatingAddress.Hook hook) {
    return new JsonObjectBuilder()
        .put("image", Tree.of(hook.image()))
        .put("command", Tree.ofStrings(hook.command()))
        .putIfNotEmpty("environment", Tree.ofSortedStringMap(hook.environment()))
        .putIfNotEmpty("secrets", Tree.ofSortedStringMap(hook.secrets()))
        .put("timeout", Tree.of(ComposeValues.duration(hook.timeout())))
        .build();
  }
}
