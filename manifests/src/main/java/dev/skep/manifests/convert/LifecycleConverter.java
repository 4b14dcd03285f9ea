package dev.skep.manifests.convert;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.manifests.tree.Fields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts a service's {@code post_start}, {@code pre_stop} and {@code x-skep.readiness}. */
record LifecycleConverter(Fields service) {
  ContainerSpec applyTo(ContainerSpec container) {
    return container.toBuilder()
        .readiness(
            service
                .within("x-skep")
                .inner("readiness")
                .map(LifecycleConverter::readiness)
                .orElse(null))
        .postStart(service.mappings("post_start").stream().map(LifecycleConverter::hook).toList())
        .preStop(service.mappings("pre_stop").stream().map(LifecycleConverter::hook).toList())
        .build();
  }

  private static @Nullable ReadinessCheck readiness(Fields check) {
    String script = check.mapping().at("test").text();
    ReadinessCheck defaults =
        ReadinessCheck.of(script.isEmpty() ? check.texts("test") : List.of("CMD-SHELL", script));
    if (check.isSet("disable") || defaults.test().equals(List.of("NONE"))) {
      return null;
    }
    return new ReadinessCheck(
        defaults.test(),
        check.duration("interval").orElse(defaults.interval()),
        check.duration("timeout").orElse(defaults.timeout()),
        check.count("retries", Integer.MAX_VALUE, defaults.retries()),
        check.duration("start_period").orElse(defaults.startPeriod()),
        check.duration("start_interval").orElse(defaults.startInterval()));
  }

  private static LifecycleHook hook(Fields hook) {
    return new LifecycleHook(
        hook.texts("command"),
        hook.text("user"),
        hook.isSet("privileged"),
        hook.text("working_dir"),
        hook.within("environment")
            .mapping()
            .withoutMatching((_, value) -> value.isNull())
            .stringMap(),
        hook.within("x-skep").duration("timeout").orElse(LifecycleHook.DEFAULT_TIMEOUT));
  }
}
