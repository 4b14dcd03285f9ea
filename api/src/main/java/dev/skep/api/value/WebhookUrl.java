package dev.skep.api.value;

import java.net.URI;
import java.net.URISyntaxException;

/** Validates webhook URLs. */
public final class WebhookUrl {
  private static final int MAX_PORT = 65_535;

  private WebhookUrl() {}

  /**
   * Validates a webhook URL. Returns an error message fragment such as "contains invalid
   * characters", or an empty string if the URL is valid. The message never quotes the URL, which
   * may contain secrets.
   */
  public static String validate(String text) {
    try {
      URI url = new URI(text);
      if (!"https".equals(url.getScheme()) && !"http".equals(url.getScheme())) {
        return "must start with https:// or http://";
      } else if (url.getHost() == null) {
        return "has an invalid host or port";
      } else if (url.getPort() == 0 || url.getPort() > MAX_PORT) {
        return "must have a port between 1 and " + MAX_PORT;
      }
      return url.getRawUserInfo() == null
          ? ""
          : "must not contain credentials; set an Authorization header in 'headers' instead";
    } catch (URISyntaxException e) {
      // Do not use the exception's message, because it contains the entire URL.
      return "contains invalid characters";
    }
  }
}
