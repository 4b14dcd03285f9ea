package dev.skep.manifests.convert;

import dev.skep.api.model.EngineOptions.PullPolicy;
import dev.skep.api.model.ImageUpdateSpec;
import dev.skep.api.model.ImageUpdateSpec.Mode;
import dev.skep.api.model.ImageUpdateSpec.Window;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.state.TaskData;
import dev.skep.api.value.CronSchedule;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.manifests.tree.Fields;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts a periodic {@code pull_policy} and {@code x-skep.image_update}. The services that share
 * an image change together, so the settings of one apply to all of them.
 *
 * @param services the {@code services} section
 */
record ImageUpdateConverter(Fields services) {
  private static final String POLICY = "pull_policy";
  private static final String REFRESH_AFTER = "pull_refresh_after";
  private static final String SETTINGS = "image_update";
  private static final String EVERY = "every_";
  private static final Duration MAX_DURATION = Duration.ofDays(365);

  /** The Compose Specification's durations for pulls, which also have days and weeks. */
  private static final Pattern DURATION =
      Pattern.compile(
          "(?=.)(?:(\\d{1,9})w)?(?:(\\d{1,9})d)?(?:(\\d{1,9})h)?(?:(\\d{1,9})m)?(?:(\\d{1,9})s)?");

  private static final long[] UNIT_SECONDS = {604_800, 86_400, 3_600, 60, 1};

  /** Returns whether a value of {@code pull_policy} makes a service follow its tag. */
  static boolean isPeriodic(String policy) {
    return Set.of("daily", "weekly", "refresh").contains(policy) || policy.startsWith(EVERY);
  }

  /**
   * Returns a mutable list of the specs with their settings.
   *
   * @param specs the converted services, by their keys in the file
   */
  List<ServiceSpec> applyTo(Map<String, ServiceSpec> specs) {
    Map<String, Map<String, ServiceSpec>> byImage = new LinkedHashMap<>();
    specs.forEach((key, spec) -> {
      if (spec.task().container().engine().pull() != PullPolicy.NEVER) {
        byImage.computeIfAbsent(spec.image().toString(), _ -> new LinkedHashMap<>()).put(key, spec);
      }
    });
    Map<String, ServiceSpec> result = new LinkedHashMap<>(specs);
    for (Map<String, ServiceSpec> group : byImage.values()) {
      convert(group)
          .ifPresent(settings ->
              group.forEach((key, spec) -> result.put(key, follow(key, spec, settings))));
    }
    result.forEach(this::rejectUnusedKeys);
    return new ArrayList<>(result.values());
  }

  private ServiceSpec follow(String key, ServiceSpec spec, ImageUpdateSpec settings) {
    UpdatePolicy update = spec.update();
    boolean hasAction =
        !services
            .within(key)
            .within("deploy")
            .within("update_config")
            .text("failure_action")
            .isEmpty();
    return spec.withImageUpdate(settings)
        .withUpdate(hasAction || spec.isJob() ? update : settings.withDefaultAction(update));
  }

  /** Returns the settings of the services that share an image, or empty if none follows its tag. */
  private Optional<ImageUpdateSpec> convert(Map<String, ServiceSpec> group) {
    List<Duration> intervals = new ArrayList<>();
    group.forEach((key, spec) -> interval(services.within(key), spec).ifPresent(intervals::add));
    if (intervals.isEmpty()) {
      return Optional.empty();
    }
    // A rollback cannot undo what a new version has done to its data. Only the cluster knows the
    // volumes of an image, so it checks again with ImageConsent.
    boolean hasData = group.values().stream().anyMatch(spec -> TaskData.of(spec).isKept());
    ImageUpdateSpec defaults =
        ImageUpdateSpec.every(Collections.min(intervals))
            .withMode(hasData ? Mode.NOTIFY : Mode.UPDATE);
    Map<ImageUpdateSpec, String> declared = new LinkedHashMap<>();
    for (String key : group.keySet()) {
      Fields extension = services.within(key).within("x-skep");
      extension
          .inner(SETTINGS)
          .ifPresent(fields -> {
            if (declared.putIfAbsent(settings(fields, defaults), key) == null
                && declared.size() > 1) {
              extension.reject(
                  SETTINGS,
                  "'%s' has the same image, so both services change together; give them the same '%s', or set it on only one"
                      .formatted(declared.values().iterator().next(), SETTINGS));
            }
          });
    }
    return Optional.of(declared.keySet().stream().findFirst().orElse(defaults));
  }

  private static Optional<Duration> interval(Fields service, ServiceSpec spec) {
    String policy = service.text(POLICY);
    if (!isPeriodic(policy)) {
      return Optional.empty();
    }
    findImageProblem(service, spec.image())
        .ifPresent(problem ->
            service.reject(POLICY, "'%s: %s' cannot follow %s".formatted(POLICY, policy, problem)));
    boolean refresh = policy.equals("refresh");
    if (refresh && service.text(REFRESH_AFTER).isEmpty()) {
      service.reject(POLICY, "'pull_policy: refresh' requires 'pull_refresh_after', such as 12h");
      return Optional.of(MAX_DURATION);
    }
    String text =
        switch (policy) {
          case "daily" -> "1d";
          case "weekly" -> "1w";
          case "refresh" -> service.text(REFRESH_AFTER);
          default -> policy.substring(EVERY.length());
        };
    return Optional.of(
        duration(service, refresh ? REFRESH_AFTER : POLICY, text, ImageUpdateSpec.MIN_INTERVAL));
  }

  private static Optional<String> findImageProblem(Fields service, ImageName image) {
    if (PushedImage.matches(image.toString()) || service.text("image").isEmpty()) {
      return Optional.of("an image that is pushed to the cluster; use a tag in a registry");
    }
    return Optional.of("an image that is pinned by digest; remove the digest or the policy")
        .filter(_ -> image.isPinned() || !image.hasTag());
  }

  private static ImageUpdateSpec settings(Fields fields, ImageUpdateSpec defaults) {
    return new ImageUpdateSpec(
        defaults.interval(),
        switch (fields.text("mode")) {
          case "update" -> Mode.UPDATE;
          case "notify" -> Mode.NOTIFY;
          default -> defaults.mode();
        },
        duration(fields, "min_age", fields.text("min_age", "0s"), Duration.ZERO),
        fields.inner("window").map(ImageUpdateConverter::window).orElse(null),
        fields.text("mode").equals("update"));
  }

  private static Window window(Fields window) {
    String cron = window.text("cron").strip();
    String zone = window.text("timezone", "UTC");
    window.check("cron", () -> CronSchedule.parse(cron, "UTC"));
    window.check("timezone", () -> CronSchedule.zone(zone));
    return new Window(
        cron, zone, duration(window, "duration", window.text("duration"), Duration.ofMinutes(1)));
  }

  /** Parses a duration. An invalid one is reported at the key, and yields the minimum. */
  private static Duration duration(Fields fields, String key, String text, Duration min) {
    Matcher parts = DURATION.matcher(text);
    if (!parts.matches()) {
      fields.reject(
          key, "'%s' needs a duration in whole w, d, h, m or s, such as 1d12h".formatted(key));
      return min;
    }
    Duration value = Duration.ZERO;
    for (int i = 0; i < UNIT_SECONDS.length; i++) {
      String amount = Objects.requireNonNullElse(parts.group(i + 1), "0");
      value = value.plusSeconds(Long.parseLong(amount) * UNIT_SECONDS[i]);
    }
    if (value.compareTo(min) < 0 || value.compareTo(MAX_DURATION) > 0) {
      fields.reject(
          key,
          "the duration of '%s' must be between %s and 365d"
              .formatted(key, ComposeValues.duration(min)));
      return min;
    }
    return value;
  }

  private void rejectUnusedKeys(String key, ServiceSpec spec) {
    Fields service = services.within(key);
    if (!service.text(REFRESH_AFTER).isEmpty() && !service.text(POLICY).equals("refresh")) {
      service.reject(REFRESH_AFTER, "'pull_refresh_after' requires 'pull_policy: refresh'");
    }
    if (spec.imageUpdate() == null && service.within("x-skep").inner(SETTINGS).isPresent()) {
      service
          .within("x-skep")
          .reject(SETTINGS, "'image_update' requires a periodic 'pull_policy', such as daily");
    }
  }
}
