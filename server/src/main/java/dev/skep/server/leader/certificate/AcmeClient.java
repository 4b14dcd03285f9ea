package dev.skep.server.leader.certificate;

import dev.skep.api.model.Ingress;
import dev.skep.api.util.Backoff;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import dev.skep.server.httpclient.HttpProxySettings;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.Extension;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.Account;
import org.shredzone.acme4j.AccountBuilder;
import org.shredzone.acme4j.AcmeJsonResource;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
import org.shredzone.acme4j.PollableResource;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.RenewalInfo;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.challenge.Challenge;
import org.shredzone.acme4j.challenge.Http01Challenge;
import org.shredzone.acme4j.connector.Resource;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeProtocolException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.shredzone.acme4j.toolbox.AcmeUtils;
import org.shredzone.acme4j.toolbox.JoseUtils;

/** The requests of one attempt to an ACME server (RFC 8555). It blocks and is not thread-safe. */
final class AcmeClient implements AutoCloseable {
  /** How long one attempt polls an order. The next attempt continues it. */
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(60);

  private static final Backoff POLL = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(3));

  private final Ingress.Acme settings;
  private final KeyPair accountKey;
  private final AcmeTransport transport;
  private final Session session;
  private @Nullable Login login;

  /**
   * The period in which the server suggests renewing a certificate (RFC 9773).
   *
   * @param retryAfter when the server wants the next request
   */
  record RenewalWindow(Instant start, Instant end, Optional<Instant> retryAfter) {}

  private interface Call<T> {
    T run() throws AcmeException, MalformedURLException, IssuanceException, InterruptedException;
  }

  private interface Transition {
    void request() throws AcmeException;
  }

  AcmeClient(Ingress.Acme settings, HttpProxySettings httpProxy, KeyPair accountKey)
      throws IssuanceException {
    URI directory = URI.create(settings.directory());
    this.settings = settings;
    this.accountKey = accountKey;
    this.transport = new AcmeTransport(settings, httpProxy);
    this.session = new Session(directory, transport);
  }

  /** Returns the thumbprint of an account key (RFC 7638). */
  static String thumbprint(PublicKey key) {
    return AcmeUtils.base64UrlEncode(JoseUtils.thumbprint(key));
  }

  /** Returns whether the server offers renewal information for a certificate. */
  boolean hasRenewalInfo(X509Certificate certificate) throws IssuanceException {
    return offers(Resource.RENEWAL_INFO)
        && certificate.getExtensionValue(Extension.authorityKeyIdentifier.getId()) != null;
  }

  /** Reads the directory. An error status means that the URL is wrong, not that an order failed. */
  private boolean offers(Resource resource) throws IssuanceException {
    try {
      return session.resourceUrlOptional(resource).isPresent();
    } catch (AcmeException | AcmeProtocolException e) {
      throw transport.unavailable(transport.describe(e));
    }
  }

  /** Requests the renewal information of a certificate. */
  RenewalWindow renewalWindow(X509Certificate certificate)
      throws IssuanceException, InterruptedException {
    return call(() -> {
      // The request is not signed, so the account's URL is irrelevant.
      RenewalInfo info =
          session.login(url(settings.directory()), accountKey).bindRenewalInfo(certificate);
      Optional<Instant> retryAfter = info.fetch();
      return new RenewalWindow(
          info.getSuggestedWindowStart(), info.getSuggestedWindowEnd(), retryAfter);
    });
  }

  /**
   * Creates an order and returns its URL.
   *
   * @param replaced the certificate from this server that the order renews
   */
  String createOrder(String host, Optional<X509Certificate> replaced)
      throws IssuanceException, InterruptedException {
    return call(() -> {
      Login account = login();
      if (replaced.isPresent() && hasRenewalInfo(replaced.get())) {
        try {
          Order order = account.newOrder().domain(host).replaces(replaced.get()).create();
          return order.getLocation().toString();
        } catch (AcmeServerException e) {
          // The server rejects the field if, for example, an earlier order has used it.
          if (transport.classify(e).problem().reason() != Reason.ORDER_FAILED) {
            throw e;
          }
        }
      }
      return account.newOrder().domain(host).create().getLocation().toString();
    });
  }

  /** Creates the account unless it exists, so that another client can find it by its key. */
  void register() throws IssuanceException, InterruptedException {
    call(this::login);
  }

  /** Returns whether the server has yet to validate the host of an order. */
  boolean isPending(String orderUrl) throws IssuanceException, InterruptedException {
    return call(() -> fetchOrder(orderUrl).getStatus() == Status.PENDING);
  }

  /** Continues an order from any status, and returns its certificate chain. */
  List<X509Certificate> complete(String orderUrl, KeyPair key)
      throws IssuanceException, InterruptedException {
    return call(() -> {
      Order order = fetchOrder(orderUrl);
      if (order.getStatus() == Status.PENDING) {
        for (Authorization authorization : order.getAuthorizations()) {
          trigger(authorization);
        }
        awaitChange(order, Status.PENDING);
      }
      if (order.getStatus() == Status.READY) {
        advance(order, () -> order.execute(key));
        awaitChange(order, Status.READY);
      }
      if (order.getStatus() == Status.PROCESSING) {
        awaitChange(order, Status.PROCESSING);
      }
      if (order.getStatus() != Status.VALID) {
        throw new IssuanceException(Reason.ORDER_FAILED, explainFailure(order));
      }
      var certificate = order.getCertificate();
      certificate.download();
      return certificate.getCertificateChain();
    });
  }

  private Order fetchOrder(String orderUrl)
      throws AcmeException, MalformedURLException, IssuanceException {
    Order order = login().bindOrder(url(orderUrl));
    order.fetch();
    return order;
  }

  private void trigger(Authorization authorization) throws AcmeException, IssuanceException {
    authorization.fetch();
    if (authorization.getStatus() != Status.PENDING) {
      return;
    }
    Challenge challenge =
        challenge(authorization)
            .orElseThrow(() ->
                new IssuanceException(
                    Reason.ORDER_FAILED,
                    "the ACME server does not offer the http-01 challenge; add the host to"
                        + " acme.dns.hosts in the Ingress"));
    if (challenge.getStatus() == Status.PENDING) {
      advance(challenge, challenge::trigger);
    }
  }

  /** Returns the HTTP-01 challenge without parsing the others, whose types may be unknown. */
  private Optional<Challenge> challenge(Authorization authorization) {
    return authorization.getJSON().get("challenges").asArray().stream()
        .map(value -> value.asObject())
        .filter(json -> json.get("type").asString().equals(Http01Challenge.TYPE))
        .findFirst()
        .map(json -> new Http01Challenge(Objects.requireNonNull(login), json));
  }

  /** Requests a change of status. A rejection is ignored if the previous leader made the change. */
  private <T extends AcmeJsonResource & PollableResource> void advance(
      T resource, Transition transition) throws AcmeException, IssuanceException {
    Status before = resource.getStatus();
    try {
      transition.request();
    } catch (AcmeServerException e) {
      IssuanceException failure = transport.classify(e);
      resource.fetch();
      if (resource.getStatus() == before || resource.getStatus() == Status.INVALID) {
        throw failure;
      }
    }
  }

  private void awaitChange(Order order, Status from)
      throws AcmeException, IssuanceException, InterruptedException {
    Instant deadline = Instant.now().plus(POLL_TIMEOUT);
    for (int polls = 1; ; polls++) {
      Optional<Instant> retryAfter = order.fetch();
      if (order.getStatus() != from) {
        return;
      }
      Instant earliest = Instant.now().plus(POLL.delayAfter(polls));
      Instant next = retryAfter.filter(earliest::isBefore).orElse(earliest);
      if (next.isAfter(deadline)) {
        throw new IssuanceException(
            Reason.ACME_UNAVAILABLE,
            "the ACME server has not finished the order yet; skep continues it later",
            next);
      }
      Thread.sleep(Duration.between(Instant.now(), next));
    }
  }

  private String explainFailure(Order order) throws AcmeException {
    for (Authorization authorization : order.getAuthorizations()) {
      try {
        authorization.fetch();
      } catch (AcmeServerException _) {
        // A server may delete the authorizations of an expired order.
        continue;
      }
      Optional<Problem> error = challenge(authorization).flatMap(Challenge::getError);
      if (error.isPresent()) {
        return "the ACME server could not validate the host; check its public DNS records and that"
            + " port 80 is open: "
            + error.get();
      }
    }
    return order
        .getError()
        .map(error -> "the ACME server rejected the order: " + error)
        .orElse("the order has expired or was canceled; skep creates a new one");
  }

  /** Finds or creates the account, and updates its contact address. */
  private Login login() throws AcmeException, IssuanceException {
    if (login != null) {
      return login;
    } else if (!offers(Resource.NEW_ACCOUNT)) {
      throw transport.unavailable("the URL is not an ACME directory; check acme.directory");
    }
    List<URI> contacts =
        Stream.of(settings.email())
            .filter(email -> !email.isEmpty())
            .map(email -> URI.create("mailto:" + email))
            .toList();
    AccountBuilder builder = new AccountBuilder().agreeToTermsOfService().useKeyPair(accountKey);
    contacts.forEach(builder::addContact);
    Login created = builder.createLogin(session);
    if (!contacts.isEmpty() && !created.getAccount().getContacts().equals(contacts)) {
      Account.EditableAccount account = created.getAccount().modify();
      account.getContacts().clear();
      account.getContacts().addAll(contacts);
      account.commit();
    }
    login = created;
    return created;
  }

  private static URL url(String text) throws MalformedURLException {
    return URI.create(text).toURL();
  }

  private <T> T call(Call<T> call) throws IssuanceException, InterruptedException {
    try {
      return call.run();
    } catch (AcmeException
        | AcmeProtocolException
        | AcmeLazyLoadingException
        | MalformedURLException e) {
      throw transport.classify(e);
    }
  }

  @Override
  public void close() {
    transport.close();
  }
}
