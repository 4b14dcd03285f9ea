package dev.skep.server.leader.certificate;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.api.model.Ingress;
import dev.skep.api.util.SecretRedactor;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import dev.skep.server.httpclient.HttpProxy;
import java.util.Collection;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Converts a failed run of lego to a problem that every role may read. */
final class LegoOutput {
  /** The exit code with which {@link LegoClient#SCRIPT} rejects an image. */
  static final int UNSUPPORTED_IMAGE = 78;

  private static final String ACME_ERROR = "urn:ietf:params:acme:error:";

  /** Matches the progress messages, and the lines that only introduce an error. */
  private static final Pattern NOISE =
      Pattern.compile("\\[(INFO|WARN)\\].*|Could not obtain certificates:|.* had a problem:|");

  private static final Pattern TIMESTAMP = Pattern.compile("^[0-9/]{10} [0-9:]{8} ");

  private LegoOutput() {}

  /** Returns the failure of a run whose exit code is not 0. */
  static IssuanceException classify(
      ContainerRunner.Exit exit, Ingress.DnsChallenge dns, Collection<String> secrets) {
    if (exit.code() == UNSUPPORTED_IMAGE) {
      return new IssuanceException(
          Reason.LEGO_UNAVAILABLE,
          "image %s does not contain lego 4, and later versions have other flags; set acme.dns.image in the Ingress to %s"
              .formatted(dns.image(), Ingress.DnsChallenge.DEFAULT_IMAGE));
    } else if (exit.code() == ContainerRunner.Exit.TIMED_OUT) {
      return new IssuanceException(
          Reason.DNS_PROVIDER_FAILED,
          "lego did not finish in time; check that the leader can reach DNS provider %s and its name servers"
              .formatted(dns.provider()));
    }
    String error =
        exit.stderr()
            .lines()
            .map(line -> TIMESTAMP.matcher(line).replaceFirst("").strip())
            .filter(NOISE.asMatchPredicate().negate())
            .collect(Collectors.joining("; "));
    String excerpt =
        error.isEmpty() ? "exit code " + exit.code() : SecretRedactor.redact(error, secrets);
    Optional<String> notForwarded = HttpProxy.explainOutput(error);
    if (notForwarded.isPresent()) {
      return new IssuanceException(Reason.ACME_UNAVAILABLE, notForwarded.get() + ": " + excerpt);
    } else if (error.contains(ACME_ERROR + "rateLimited")) {
      return new IssuanceException(
          Reason.RATE_LIMITED, "the ACME server reported a rate limit: " + excerpt);
    } else if (error.contains(ACME_ERROR)) {
      return new IssuanceException(
          Reason.ORDER_FAILED, "the ACME server rejected lego's order: " + excerpt);
    } else if (error.contains("time limit exceeded")) {
      return new IssuanceException(
          Reason.DNS_PROVIDER_FAILED,
          "lego did not find its record on the domain's name servers; check that the managers can resolve their names and reach them on port 53, or set acme.dns.resolvers in the Ingress: "
              + excerpt);
    }
    return new IssuanceException(
        Reason.DNS_PROVIDER_FAILED,
        "DNS provider %s failed; check acme.dns in the Ingress, and the credentials in its secrets: %s"
            .formatted(dns.provider(), excerpt));
  }
}
