package dev.skep.manifests.convert;

import dev.skep.api.model.Autoscale;
import dev.skep.manifests.tree.Fields;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts a service's {@code x-skep.autoscale}. The rules of the model are checked later. */
final class AutoscaleConverter {
  private static final Pattern PERCENTAGE = Pattern.compile("([1-9][0-9]{0,3})%?");

  private AutoscaleConverter() {}

  static Autoscale convert(Fields autoscale) {
    return new Autoscale(
        autoscale.count("min", Integer.MAX_VALUE, 1),
        autoscale.count("max", Integer.MAX_VALUE, 1),
        percentage(autoscale, "cpu"),
        percentage(autoscale, "memory"),
        autoscale.count("requests_per_second", Integer.MAX_VALUE, 0),
        autoscale.duration("scale_up_window").orElse(Duration.ZERO),
        autoscale.duration("scale_down_window").orElse(Autoscale.DEFAULT_SCALE_DOWN_WINDOW));
  }

  private static int percentage(Fields autoscale, String key) {
    String text = autoscale.text(key);
    Matcher matcher = PERCENTAGE.matcher(text);
    if (matcher.matches()) {
      return Integer.parseInt(matcher.group(1));
    }
    if (!text.isEmpty()) {
      autoscale.reject(key, "'" + key + "' must be a whole percentage above 0, such as 70%");
      // A placeholder prevents a second error about a missing target.
      return 1;
    }
    return 0;
  }
}
