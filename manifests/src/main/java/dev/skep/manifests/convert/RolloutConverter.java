package dev.skep.manifests.convert;

import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.RolloutSpec.Canary;
import dev.skep.manifests.tree.Fields;
import java.math.BigDecimal;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts a service's {@code x-skep.rollout}. A malformed number becomes 0, which the rules of the
 * model reject with the accepted forms.
 */
final class RolloutConverter {
  private static final Pattern RATE = Pattern.compile("([0-9]{0,3}\\.?[0-9]{1,9})(%?)");
  private static final Pattern PERCENTAGE = Pattern.compile("([0-9]{1,3})%?");

  private RolloutConverter() {}

  static RolloutSpec convert(Fields rollout) {
    return new RolloutSpec(
        fraction(rollout.text("max_error_rate")),
        rollout.inner("canary").map(RolloutConverter::canary).orElse(null));
  }

  private static double fraction(String text) {
    Matcher rate = RATE.matcher(text);
    if (!rate.matches()) {
      return text.isEmpty() ? RolloutSpec.DEFAULT_MAX_ERROR_RATE : 0;
    }
    return new BigDecimal(rate.group(1))
        .movePointLeft(rate.group(2).isEmpty() ? 0 : 2)
        .doubleValue();
  }

  private static Canary canary(Fields canary) {
    Matcher traffic =
        PERCENTAGE.matcher(canary.text("traffic", String.valueOf(Canary.DEFAULT_TRAFFIC_PERCENT)));
    return new Canary(
        canary.count("replicas", Integer.MAX_VALUE, 1),
        traffic.matches() ? Integer.parseInt(traffic.group(1)) : 0,
        canary.duration("duration").orElse(null));
  }
}
