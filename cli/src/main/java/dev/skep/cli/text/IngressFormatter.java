package dev.skep.cli.text;

import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.IngressView;
import java.util.List;

/** Formats the proxy's settings for {@code skep get} and {@code skep describe}. */
public final class IngressFormatter {
  private IngressFormatter() {}

  /** Builds the table, whose last column shows whether a manifest provides the settings. */
  public static TextTable table(List<IngressView> ingresses) {
    TextTable table = TextTable.of("NAME", "IMAGE", "HTTP", "HTTPS", "NODES", "SOURCE");
    for (IngressView ingress : ingresses) {
      Tree spec = ingress.spec();
      table.addRow(
          ingress.name(),
          spec.at("image").text(),
          spec.at("httpPort").text(),
          spec.at("httpsPort").text(),
          nodes(spec),
          source(ingress));
    }
    return table;
  }

  static void describe(IngressView ingress, LineBuilder out) {
    Tree spec = ingress.spec();
    Tree acme = spec.at("acme");
    out.add("Name:\t\t" + ingress.name());
    out.addIf(!ingress.labels().isEmpty(), "Labels:\t\t" + ObjectTables.labels(ingress.labels()));
    out.add("Source:\t\t" + source(ingress));
    out.add("Image:\t\t" + spec.at("image").text());
    out.add("Nodes:\t\t" + nodes(spec));
    out.add("HTTP port:\t" + spec.at("httpPort").text());
    out.add("HTTPS port:\t" + spec.at("httpsPort").text());
    out.add("Trusted proxies: " + join(spec.at("trustedProxies"), "none"));
    out.add("PROXY protocol:\t" + join(spec.at("proxyProtocol"), "none"));
    out.add("Access log:\t" + enabled(spec.at("accessLog")));
    out.add("Persist config:\t" + enabled(spec.at("persistConfig")));
    out.add("\nACME:");
    out.add(" Directory:\t" + acme.at("directory").text());
    out.addIf(acme.at("email").isPresent(), " Email:\t\t" + acme.at("email").text());
    out.addIf(acme.at("ca").isPresent(), " CA:\t\tcustom (set in the manifest)");
    out.add(" Self-check:\t" + enabled(acme.at("selfCheck")));
    Tree dns = acme.at("dns");
    out.addIf(dns.isPresent(), " DNS provider:\t" + dns.at("provider").text());
    out.addIf(dns.isPresent(), " DNS hosts:\t" + join(dns.at("hosts"), ""));
  }

  private static String source(IngressView ingress) {
    return ingress.id().isEmpty() ? "defaults" : "manifest";
  }

  private static String nodes(Tree spec) {
    return join(spec.at("placement").at("constraints"), "all");
  }

  private static String join(Tree list, String ifEmpty) {
    return list.strings().isEmpty() ? ifEmpty : String.join(", ", list.strings());
  }

  private static String enabled(Tree flag) {
    return flag.isTrue() ? "enabled" : "disabled";
  }
}
