package dev.skep.manifests.kinds;

import dev.skep.api.intent.DesiredIngress;
import dev.skep.api.model.Ingress;
import dev.skep.api.validation.rules.ConstraintSyntax;
import dev.skep.api.validation.rules.RouteRules;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.WebhookUrl;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Fields;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads Ingress documents. The schema has already checked the name and the range of the ports. */
record IngressDocument(Fields spec) {
  private static final Ingress.Spec DEFAULTS = Ingress.Spec.DEFAULTS;
  private static final int MAX_PORT = 65_535;

  /** Matches one address without a display name, a scheme or header fields (RFC 8555, 7.3). */
  private static final Pattern EMAIL =
      Pattern.compile("[A-Za-z0-9._+'-]+@[A-Za-z0-9-]+(\\.[A-Za-z0-9-]+)+");

  static DesiredIngress read(Document document) {
    ObjectDocuments.checkName(document, Optional.empty());
    return new DesiredIngress(document.labels(), new IngressDocument(document.spec()).read());
  }

  private Ingress.Spec read() {
    int httpPort = spec.count("httpPort", MAX_PORT, DEFAULTS.httpPort());
    int httpsPort = spec.count("httpsPort", MAX_PORT, DEFAULTS.httpsPort());
    if (httpPort == httpsPort) {
      spec.reject(
          spec.text("httpsPort").isEmpty() ? "httpPort" : "httpsPort",
          "'httpPort' and 'httpsPort' are both " + httpPort + "; use two different ports");
    }
    return new Ingress.Spec(
        image(),
        constraints(),
        httpPort,
        httpsPort,
        trustedProxies(),
        spec.flag("accessLog").orElse(DEFAULTS.accessLog()),
        acme(spec.within("acme")),
        spec.flag("persistConfig").orElse(DEFAULTS.persistConfig()));
  }

  private String image() {
    try {
      return spec.mapping()
          .get("image")
          .map(image -> ImageName.parse(image.text()))
          .orElse(DEFAULTS.image());
    } catch (IllegalArgumentException e) {
      spec.reject("image", String.valueOf(e.getMessage()));
      return DEFAULTS.image();
    }
  }

  private List<String> constraints() {
    Fields placement = spec.within("placement");
    for (Tree item : placement.items("constraints")) {
      if (ConstraintSyntax.parse(item.text()).isEmpty()) {
        spec.problems()
            .error(
                item.position(),
                "invalid constraint '%s'; use KEY == VALUE or KEY != VALUE".formatted(item.text()));
      }
    }
    return placement.texts("constraints");
  }

  private List<String> trustedProxies() {
    List<Tree> items = spec.items("trustedProxies");
    if (items.size() > RouteRules.MAX_ADDRESS_RANGES) {
      spec.reject(
          "trustedProxies",
          "'trustedProxies' has more than %s entries; combine them into CIDR ranges"
              .formatted(RouteRules.MAX_ADDRESS_RANGES));
      return List.of();
    }
    for (Tree item : items) {
      if (!RouteRules.isAddressRange(item.text())) {
        spec.problems()
            .error(
                item.position(),
                "'%s' is not an IP address or a CIDR range, such as 10.0.0.0/8"
                    .formatted(item.text()));
      }
    }
    return spec.texts("trustedProxies");
  }

  private static Ingress.Acme acme(Fields acme) {
    String email = acme.text("email");
    if (!email.isEmpty() && !EMAIL.matcher(email).matches()) {
      acme.reject("email", "'email' must be one email address, such as ops@example.com");
    }
    String ca = acme.text("ca");
    String problem = ca.isEmpty() ? "" : NotificationDocument.validateCertificates(ca);
    if (!problem.isEmpty()) {
      acme.reject("ca", "'ca' " + problem);
    }
    return new Ingress.Acme(
        directory(acme), email, ca, acme.flag("selfCheck").orElse(DEFAULTS.acme().selfCheck()));
  }

  /** The errors do not quote the URL, because it may contain a password. */
  private static String directory(Fields acme) {
    String url =
        acme.mapping().get("directory").map(Tree::text).orElse(DEFAULTS.acme().directory());
    if (!url.startsWith("https://")) {
      acme.reject("directory", "'directory' must start with https://");
    } else if (url.matches("https://[^/]*@.*")) {
      acme.reject("directory", "'directory' must not contain a user name or password; remove it");
    } else if (!WebhookUrl.validate(url).isEmpty()) {
      acme.reject("directory", "'directory' " + WebhookUrl.validate(url));
    }
    return url;
  }
}
