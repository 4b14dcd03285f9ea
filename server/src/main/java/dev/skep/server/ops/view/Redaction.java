package dev.skep.server.ops.view;

import dev.skep.api.model.Access;
import dev.skep.api.model.BackupHook;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.ContainerSpec.LogDriver;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Notification;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.TaskFailureView;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Hides the values that often contain credentials from a client that does not manage their stack.
 * Every view that includes a service spec, a manifest or a notification requires an instance.
 */
public record Redaction(Access access) {
  /** The text that replaces a hidden value. */
  public static final String HIDDEN = "(hidden)";

  /** Returns whether the client may see all values of an object that has these labels. */
  public boolean reveals(Map<String, String> labels) {
    return access.manages(Stack.nameIn(labels));
  }

  /** Returns a spec as the client may see it. */
  public ServiceSpec of(ServiceSpec spec) {
    return reveals(spec.labels())
        ? spec
        : spec.withTask(spec.task().withContainer(hide(spec.task().container())))
            .withBackup(hide(spec.backup()));
  }

  /**
   * Returns a notification's spec as the client may see it. A URL is often a token, and so are the
   * SMTP usernames and email addresses of some providers.
   */
  Notification.Spec of(Notification.Spec spec) {
    return access.isAdmin()
        ? spec
        : spec.withUrl(hide(spec.url()))
            .withEmail(hide(spec.email()))
            .withHeartbeat(hide(spec.heartbeat()))
            .withHeaders(hide(spec.headers()))
            .withBody(spec.body().isEmpty() ? "" : JsonWriter.compact(Tree.of(HIDDEN)));
  }

  /** Returns a floating address's spec as the client may see it. */
  FloatingAddress.Spec of(FloatingAddress.Spec spec) {
    FloatingAddress.@Nullable Hook hook = spec.onMove();
    return access.isAdmin() || hook == null
        ? spec
        : spec.withOnMove(
            new FloatingAddress.Hook(
                hook.image(),
                hide(hook.command()),
                hide(hook.environment()),
                hook.secrets(),
                hook.timeout()));
  }

  /** Hides the output of a failed health check, which often quotes the check's command. */
  public static TaskFailureView hide(TaskFailureView failure) {
    String output = failure.healthOutput().isEmpty() ? "" : HIDDEN;
    return new TaskFailureView(failure.error(), output, failure.logLines(), failure.note());
  }

  /** Variables are often interpolated into commands and options, so these are hidden as well. */
  private static ContainerSpec hide(ContainerSpec container) {
    @Nullable LogDriver log = container.log();
    return container.toBuilder()
        .env(container.env().stream().map(Redaction::hideValue).toList())
        .command(hide(container.command()))
        .args(hide(container.args()))
        .healthCheck(hide(container.healthCheck()))
        .readiness(hide(container.readiness()))
        .postStart(container.postStart().stream().map(Redaction::hide).toList())
        .preStop(container.preStop().stream().map(Redaction::hide).toList())
        .log(log == null ? null : new LogDriver(log.name(), hide(log.options())))
        .mounts(
            container.mounts().stream()
                .map(mount -> mount.withVolumeOptions(hide(mount.volumeOptions())))
                .toList())
        .build();
  }

  private static String hideValue(String variable) {
    int equals = variable.indexOf('=');
    return equals < 0 ? variable : variable.substring(0, equals + 1) + HIDDEN;
  }

  private static @Nullable HealthCheck hide(@Nullable HealthCheck check) {
    if (check == null || check.test().isEmpty() || check.test().equals(List.of("NONE"))) {
      return check;
    }
    return new HealthCheck(
        List.of("CMD", HIDDEN),
        check.interval(),
        check.timeout(),
        check.startPeriod(),
        check.startInterval(),
        check.retries());
  }

  private static @Nullable ReadinessCheck hide(@Nullable ReadinessCheck check) {
    return check == null ? null : check.withTest(List.of("CMD", HIDDEN));
  }

  private static LifecycleHook hide(LifecycleHook hook) {
    return hook.withCommand(hide(hook.command())).withEnvironment(hide(hook.environment()));
  }

  private static @Nullable BackupHook hide(@Nullable BackupHook hook) {
    return hook == null ? null : hook.withCommand(hide(hook.command()));
  }

  private static Notification.@Nullable Email hide(Notification.@Nullable Email email) {
    return email == null
        ? null
        : email
            .withUsername(hide(email.username()))
            .withPassword(hide(email.password()))
            .withTo(hide(email.to()));
  }

  private static Notification.@Nullable Heartbeat hide(Notification.@Nullable Heartbeat heartbeat) {
    return heartbeat == null
        ? null
        : new Notification.Heartbeat(HIDDEN, heartbeat.interval(), heartbeat.ca());
  }

  private static String hide(String value) {
    return value.isEmpty() ? value : HIDDEN;
  }

  private static List<String> hide(List<String> words) {
    return words.isEmpty() ? words : List.of(HIDDEN);
  }

  private static Map<String, String> hide(Map<String, String> options) {
    return options.isEmpty()
        ? options
        : options.keySet().stream().collect(Collectors.toMap(name -> name, _ -> HIDDEN));
  }
}
