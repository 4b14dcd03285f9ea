package dev.skep.cli.text;

import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ApplySetView;
import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.IdentityProviderView;
import dev.skep.api.wire.rest.NotificationView;
import dev.skep.api.wire.rest.OutdatedImageView;
import dev.skep.api.wire.rest.PolicyView;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.api.wire.rest.StoredImageView;
import dev.skep.api.wire.rest.TokenView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the tables for policies, notifications, registry credentials, tokens, apply sets and the
 * cluster. Rows keep the daemon's order, which is by name.
 */
public final class ObjectTables {
  private ObjectTables() {}

  /** Builds the policy table, including the number of services that violate each policy. */
  public static TextTable policies(List<PolicyView> policies) {
    TextTable table = TextTable.of("NAME", "ENFORCE", "APPLIES TO", "VIOLATED BY", "MESSAGE");
    policies.forEach(policy ->
        table.addRow(
            policy.name(),
            policy.spec().at("enforce").text(),
            policy.spec().at("appliesTo").isPresent()
                ? labels(policy.spec().at("appliesTo").stringMap())
                : "all services",
            serviceCount(
                policy.violations().stream().map(PolicyView.Violation::service).distinct().count()),
            policy.spec().at("message").text().lines().findFirst().orElse("")));
    return table;
  }

  /** Builds the notification table, including any delivery error. */
  public static TextTable notifications(List<NotificationView> notifications) {
    TextTable table = TextTable.of("NAME", "SENDS", "KINDS", "NAMES", "REASONS", "STATUS");
    for (NotificationView notification : notifications) {
      Tree spec = notification.spec();
      boolean alerts = !spec.at("alerts").isNull();
      boolean events = !alerts && !spec.at("url").isNull();
      String heartbeat = notification.heartbeatProblem();
      String problems =
          joinPresent(
              "; ", notification.problem(), heartbeat.isEmpty() ? "" : "heartbeat: " + heartbeat);
      table.addRow(
          notification.name(),
          joinPresent(
              ",",
              alerts ? "alerts" : "",
              events ? "events" : "",
              spec.at("heartbeat").isNull() ? "" : "heartbeat"),
          alerts || events ? joinOrAll(spec.at("kinds").strings()) : "-",
          alerts || events ? joinOrAll(spec.at("names").strings()) : "-",
          events ? joinOrAll(spec.at("reasons").strings()) : "-",
          problems.isEmpty() ? "ok" : problems);
    }
    return table;
  }

  private static String joinPresent(String separator, String... values) {
    return Stream.of(values).filter(it -> !it.isEmpty()).collect(Collectors.joining(separator));
  }

  private static String joinOrAll(List<String> values) {
    return values.isEmpty() ? "all" : String.join(",", values);
  }

  static String labels(Map<String, String> labels) {
    return labels.entrySet().stream()
        .map(label -> label.getKey() + "=" + label.getValue())
        .collect(Collectors.joining(","));
  }

  private static String serviceCount(long count) {
    return count == 0 ? "none" : count + (count == 1 ? " service" : " services");
  }

  /** Builds the table of registry credentials. */
  public static TextTable logins(List<RegistryView> logins, Instant now) {
    TextTable table = TextTable.of("REGISTRY", "SCOPE", "ADDED");
    logins.forEach(login ->
        table.addRow(
            login.registry(),
            login.service().isEmpty()
                ? "all services"
                : login.service() + " (" + login.repository() + ")",
            HumanDuration.since(login.storedAt(), now)));
    return table;
  }

  /** Builds the table of pushed images. A wide table has their whole digests. */
  public static TextTable images(List<StoredImageView> images, boolean wide, Instant now) {
    TextTable table = TextTable.of("IMAGE", "SIZE", "UNIQUE SIZE", "PUSHED", "NODES", "USED BY");
    images.forEach(image ->
        table.addRow(
            wide ? image.name() : abbreviateImage(image.name()),
            (image.nodes().isEmpty() ? ">=" : "") + DockerFormat.bytes(image.bytes()),
            DockerFormat.bytes(image.uniqueBytes()),
            HumanDuration.since(image.pushedAt(), now),
            image.nodes().isEmpty() ? "(incomplete)" : String.join(", ", image.nodes()),
            String.join(", ", image.usedBy())));
    return table;
  }

  /** Returns the reference of a pushed image as {@link #images} shows it. */
  public static String abbreviateImage(String reference) {
    return PushedImage.parse(reference).map(PushedImage::displayName).orElse(reference);
  }

  /** Builds the table of access tokens. */
  public static TextTable tokens(List<TokenView> tokens, Instant now) {
    TextTable table =
        TextTable.of(
            "NAME", "ROLE", "STACKS", "GRANTS", "DOMAINS", "QUOTA", "CREATED", "BY", "EXPIRES");
    tokens.forEach(token ->
        table.addRow(
            token.name(),
            token.role(),
            String.join(",", token.stacks()),
            String.join(",", token.grants()),
            String.join(",", token.domains()),
            token.quota() == null ? "" : QuotaTable.summary(token.quota()),
            HumanDuration.since(token.createdAt(), now),
            token.createdBy(),
            expiry(token.expiresAt(), now)));
    return table;
  }

  /** Builds the table of identity providers. */
  public static TextTable identityProviders(List<IdentityProviderView> providers) {
    TextTable table = TextTable.of("NAME", "ISSUER", "RULES", "SESSIONS", "PROBLEM");
    providers.forEach(provider ->
        table.addRow(
            provider.name(),
            provider.spec().at("issuer").text(),
            String.valueOf(provider.spec().at("rules").items().size()),
            String.valueOf(provider.sessions()),
            provider.problem()));
    return table;
  }

  private static String expiry(@Nullable Instant expiresAt, Instant now) {
    if (expiresAt == null) {
      return "never";
    }
    return expiresAt.isAfter(now)
        ? "in " + HumanDuration.format(Duration.between(now, expiresAt)).toLowerCase(Locale.ROOT)
        : "expired " + HumanDuration.since(expiresAt, now);
  }

  /** Builds the table of apply sets. */
  public static TextTable sets(List<ApplySetView> sets, Instant now) {
    TextTable table = TextTable.of("NAME", "OBJECTS", "UPDATED");
    sets.forEach(set ->
        table.addRow(
            set.name(),
            String.valueOf(set.members().size()),
            HumanDuration.since(set.updatedAt(), now)));
    return table;
  }

  /** Builds the single-row table for the cluster. */
  public static TextTable clusters(List<ClusterView> clusters) {
    TextTable table =
        TextTable.of("ID", "NAME", "HEARTBEAT", "TASK HISTORY", "ADDRESS POOL", "CERT EXPIRY");
    clusters.forEach(cluster ->
        table.addRow(
            cluster.id(),
            cluster.name(),
            cluster.heartbeatPeriod() + " x " + cluster.missedHeartbeats(),
            String.valueOf(cluster.taskHistoryLimit()),
            String.join(", ", cluster.addressPools()) + ", subnet size /" + cluster.subnetSize(),
            cluster.certificateExpiry()));
    return table;
  }

  /** Builds the table of the services whose tag has moved. */
  public static TextTable outdatedImages(List<OutdatedImageView> images) {
    TextTable table = TextTable.of("SERVICE", "IMAGE", "CURRENT", "LATEST", "STATUS", "COMMAND");
    images.forEach(it ->
        table.addRow(
            it.service(),
            it.tag(),
            ImageName.abbreviate(it.current()),
            ImageName.abbreviate(it.latest()),
            it.follows().isEmpty() ? "does not follow its tag" : it.status(),
            it.command()));
    return table;
  }
}
