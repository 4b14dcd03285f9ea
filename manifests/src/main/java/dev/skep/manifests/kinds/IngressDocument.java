package dev.skep.manifests.kinds;

import dev.skep.api.intent.DesiredIngress;
import dev.skep.api.model.Ingress;
import dev.skep.api.validation.rules.ConstraintSyntax;
import dev.skep.api.validation.rules.RouteRules;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Strings;
import dev.skep.api.value.WebhookUrl;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Fields;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads Ingress documents. The schema has already checked the name and the range of the ports. */
record IngressDocument(Fields spec) {
  private static final Ingress.Spec DEFAULTS = Ingress.Spec.DEFAULTS;
  private static final int MAX_PORT = 65_535;

  /** Matches one address without a display name, a scheme or header fields (RFC 8555, 7.3). */
  private static final Pattern EMAIL =
      Pattern.compile("[A-Za-z0-9._+'-]+@[A-Za-z0-9-]+(\\.[A-Za-z0-9-]+)+");

  /** Matches the names that lego's providers use for credentials. */
  private static final Pattern CREDENTIAL =
      Pattern.compile(".*(TOKEN|SECRET|PASSWORD|PASSPHRASE|CREDENTIALS|KEY)");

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
        image(spec, DEFAULTS.image()),
        constraints(spec),
        httpPort,
        httpsPort,
        addressRanges("trustedProxies"),
        proxyProtocol(),
        spec.flag("accessLog").orElse(DEFAULTS.accessLog()),
        acme(spec.within("acme")),
        spec.flag("persistConfig").orElse(DEFAULTS.persistConfig()));
  }

  private static String image(Fields parent, String defaultImage) {
    try {
      return parent
          .mapping()
          .get("image")
          .map(image -> ImageName.parse(image.text()))
          .orElse(defaultImage);
    } catch (IllegalArgumentException e) {
      parent.reject("image", String.valueOf(e.getMessage()));
      return defaultImage;
    }
  }

  /** Returns {@code placement.constraints}, and reports the invalid ones. */
  static List<String> constraints(Fields spec) {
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

  /** IPv6 connections arrive through a relay, whose own header takes the place of the first. */
  private List<String> proxyProtocol() {
    List<String> ranges = addressRanges("proxyProtocol");
    for (Tree item : spec.items("proxyProtocol")) {
      if (RouteRules.isAddressRange(item.text()) && item.text().contains(":")) {
        spec.problems()
            .error(
                item.position(),
                "'%s' is not an IPv4 address; make the load balancer connect to the nodes over IPv4"
                    .formatted(item.text()));
      }
    }
    return ranges;
  }

  private List<String> addressRanges(String key) {
    List<Tree> items = spec.items(key);
    if (items.size() > RouteRules.MAX_ADDRESS_RANGES) {
      spec.reject(
          key,
          "'%s' has more than %s entries; combine them into CIDR ranges"
              .formatted(key, RouteRules.MAX_ADDRESS_RANGES));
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
    return spec.texts(key);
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
        directory(acme),
        email,
        ca,
        acme.flag("selfCheck").orElse(DEFAULTS.acme().selfCheck()),
        acme.inner("dns").map(IngressDocument::dns).orElse(null));
  }

  private static Ingress.DnsChallenge dns(Fields dns) {
    for (Tree host : dns.items("hosts")) {
      if (!RouteRules.isHost(host.text())) {
        dns.problems()
            .error(
                host.position(),
                "'%s' is not a lowercase DNS name or a wildcard, such as *.example.com"
                    .formatted(Strings.oneLine(host.text())));
      }
    }
    Map<String, String> environment = dns.pairs("environment");
    Map<String, String> secrets = dns.pairs("secrets");
    Fields variables = dns.within("environment");
    for (String name : environment.keySet()) {
      if (secrets.containsKey(name)) {
        variables.reject(name, "%s is also set in 'secrets'; remove one of them".formatted(name));
      } else if (CREDENTIAL.matcher(name).matches()) {
        variables.reject(
            name,
            "%s may be a credential, and every role can read 'environment'; store it in a secret, and name that in 'secrets'"
                .formatted(name));
      }
    }
    return new Ingress.DnsChallenge(
        dns.text("provider"),
        dns.texts("hosts"),
        environment,
        secrets,
        dns.texts("resolvers"),
        image(dns, Ingress.DnsChallenge.DEFAULT_IMAGE));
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
