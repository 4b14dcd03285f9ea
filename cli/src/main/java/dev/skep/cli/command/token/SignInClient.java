package dev.skep.cli.command.token;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.SignIn;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.platform.ClientPlatform;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Obtains a session from one manager. Only the manager and the browser talk to the provider. */
final class SignInClient {
  /** The time that a person has for signing in. */
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** The delay after a rate limit, and the increment of a device's interval (RFC 8628). */
  private static final Duration SLOW_DOWN = Duration.ofSeconds(5);

  /** Enough attempts for the jobs of a matrix that share an address. */
  private static final int MAX_ATTEMPTS = 12;

  private final Invocation invocation;
  private final DaemonHost.Https host;
  private final DaemonClient manager;
  private List<String> providers = List.of();

  private SignInClient(Invocation invocation, DaemonHost.Https host, String caPin) {
    this.invocation = invocation;
    this.host = host;
    this.manager = DaemonClient.anonymous(host, caPin);
  }

  /** Selects the first manager that has a leader. */
  static SignInClient connect(Invocation invocation, List<DaemonHost> hosts, String caPin)
      throws InterruptedException {
    if (!hosts.stream().allMatch(DaemonHost.Https.class::isInstance)) {
      throw CliException.usage(
          "signing in requires https:// hosts; over SSH and the socket, you are an administrator");
    }
    for (int i = 0; ; i++) {
      SignInClient client = new SignInClient(invocation, (DaemonHost.Https) hosts.get(i), caPin);
      try {
        client.providers =
            client.post(SignIn.PROVIDERS, SignIn.Parameters.NONE, SignIn.Providers.class).names();
        return client;
      } catch (DaemonException e) {
        if (i < hosts.size() - 1) {
          continue;
        } else if (e.hasCode(DaemonException.WRONG_CLUSTER)) {
          throw CliException.failed(
              "the CA of %s does not match the pin; check the address and --ca-pin"
                  .formatted(client.address()));
        }
        throw e;
      }
    }
  }

  /** Returns the manager's address as {@code HOST:PORT}. */
  String address() {
    return host.address();
  }

  private <T extends Record> T post(String path, SignIn.Parameters request, Class<T> type)
      throws InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        return manager.post(path, request, type);
      } catch (DaemonException e) {
        if (attempt == MAX_ATTEMPTS || !e.hasCode(ErrorResponse.RATE_LIMITED)) {
          throw e;
        }
        invocation.sleeper().sleep(SLOW_DOWN);
      }
    }
  }

  SignIn.Result signInPipeline(SignIn.Parameters request) throws InterruptedException {
    return post(SignIn.SESSION, request, SignIn.Result.class);
  }

  /** Uses a browser on this computer, or else the device flow if the provider has it. */
  SignIn.Result signInPerson(SignIn.Parameters template, boolean noBrowser)
      throws InterruptedException {
    SignIn.Parameters request = template.withProvider(chooseProvider(template.provider()));
    Optional<List<String>> browser = noBrowser ? Optional.empty() : findBrowser();
    if (browser.isEmpty()) {
      try {
        return awaitDevice(request, post(SignIn.DEVICE, request, SignIn.Authorization.class));
      } catch (DaemonException e) {
        if (!e.hasCode(ErrorResponse.UNSUPPORTED)) {
          throw e;
        }
      }
    }
    return awaitRedirect(request, browser);
  }

  private String chooseProvider(String requested) {
    if (providers.isEmpty()) {
      throw CliException.failed(
          "the cluster has no identity provider for people; ask an administrator for a token");
    } else if (providers.contains(requested) || (requested.isEmpty() && providers.size() == 1)) {
      return requested.isEmpty() ? providers.getFirst() : requested;
    }
    throw CliException.usage("set --provider to one of: " + String.join(", ", providers));
  }

  private Optional<List<String>> findBrowser() {
    Predicate<String> isSet = name -> !invocation.environment().getOrDefault(name, "").isEmpty();
    if (isSet.test("BROWSER")) {
      return Optional.of(List.of(invocation.environment().getOrDefault("BROWSER", "")));
    }
    return switch (ClientPlatform.current()) {
      case LINUX ->
          Optional.of(List.of("xdg-open"))
              .filter(_ -> isSet.test("DISPLAY") || isSet.test("WAYLAND_DISPLAY"));
      case OTHER_UNIX -> Optional.of(List.of("open")).filter(_ -> !isSet.test("SSH_CONNECTION"));
      case WINDOWS -> Optional.of(List.of("rundll32", "url.dll,FileProtocolHandler"));
    };
  }

  private SignIn.Result awaitDevice(SignIn.Parameters request, SignIn.Authorization device)
      throws InterruptedException {
    invocation.printNotice(
        "On any device, open this link, and enter or confirm the code %s:%n%n  %s%n"
            .formatted(device.userCode(), device.url()));
    SignIn.Parameters poll =
        request.withDeviceCode(device.deviceCode()).withVerifier(device.verifier());
    Duration interval = Duration.ofSeconds(device.intervalSeconds());
    Instant deadline = invocation.clock().instant().plus(TIMEOUT);
    while (invocation.clock().instant().isBefore(deadline)) {
      invocation.sleeper().sleep(interval);
      SignIn.Result result = post(SignIn.SESSION, poll, SignIn.Result.class);
      if (result.credentials() != null) {
        return result;
      }
      interval = result.slowDown() ? interval.plus(SLOW_DOWN) : interval;
    }
    throw timedOut();
  }

  private SignIn.Result awaitRedirect(SignIn.Parameters template, Optional<List<String>> browser)
      throws InterruptedException {
    try (CallbackListener listener = new CallbackListener(template.provider())) {
      SignIn.Parameters request = template.withRedirectUri(listener.url());
      SignIn.Authorization page = post(SignIn.AUTHORIZE, request, SignIn.Authorization.class);
      invocation.printNotice("Sign in at:%n%n  %s%n".formatted(page.url()));
      if (browser.filter(command -> open(command, page.url())).isEmpty()) {
        invocation.printNotice(
            "On another computer, the browser ends at a page of 127.0.0.1 that does not load. Paste its address here.");
        listener.acceptPasted(invocation, page.state());
      }
      Map<String, String> callback =
          listener.await(page.state(), TIMEOUT).orElseThrow(SignInClient::timedOut);
      return post(
          SignIn.SESSION,
          request.withVerifier(page.verifier()).withCallback(callback),
          SignIn.Result.class);
    } catch (IOException e) {
      throw CliException.failed("cannot listen on 127.0.0.1 for the browser: " + e.getMessage());
    }
  }

  private static boolean open(List<String> browser, String url) {
    try {
      new ProcessBuilder(Stream.concat(browser.stream(), Stream.of(url)).toList())
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .redirectError(ProcessBuilder.Redirect.DISCARD)
          .start();
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private static CliException timedOut() {
    return CliException.failed(
        "the sign-in did not finish within %d minutes; run the command again"
            .formatted(TIMEOUT.toMinutes()));
  }
}
