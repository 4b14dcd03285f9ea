package dev.skep.server.ops.stacks;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.Access;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PasswordFile;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.json.Position;
import dev.skep.manifests.ReadResult;
import dev.skep.server.leader.certificate.UserCertificateCheck;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.OperationException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the certificates of routes, and the password files that the request contains. Problems
 * that it cannot check are reported as conditions of the route.
 */
public final class RouteSecretCheck {
  /**
   * Maximum {@linkplain PasswordFile#iterations work} for all password files. HAProxy computes each
   * hash at every reload, which then takes about 12 of the 30 seconds that an agent waits.
   */
  private static final long MAX_PASSWORD_ITERATIONS = 200L << 10;

  private static final String TOO_MANY_PASSWORDS =
      "the proxy would take too long to load the cluster's password files, which can have 200 hashes"
          + " with a bcrypt cost of 10, or 6400 with a cost of 5; share a file between routes, or"
          + " lower the cost with 'htpasswd -nB -C 5 NAME'";

  private final ChangeRequest change;
  private final ReadResult.Accepted manifests;
  private final Set<String> skipped;
  private final Map<String, DesiredPayload> secrets = new HashMap<>();
  private final Set<String> checkedHosts = new HashSet<>();
  private final Set<String> checkedPasswordFiles = new HashSet<>();
  private final List<Problem> errors = new ArrayList<>();

  private RouteSecretCheck(
      ChangeRequest change, ReadResult.Accepted manifests, Set<String> skipped) {
    this.change = change;
    this.manifests = manifests;
    this.skipped = skipped;
  }

  /**
   * Checks the routes in manifests whose secrets have been decrypted.
   *
   * @param skipped the names of the secrets about which the response must reveal nothing
   * @throws OperationException if a secret is invalid
   */
  public static void check(
      ChangeRequest change, ReadResult.Accepted manifests, Set<String> skipped) {
    new RouteSecretCheck(change, manifests, skipped).checkAll();
  }

  /** Checks the standalone secrets of manifests against the routes of the other stacks. */
  static void checkDeployedRoutes(ChangeRequest change, DesiredObjects objects) {
    Set<String> applied =
        objects.stacks().stream().map(DesiredStack::name).collect(Collectors.toSet());
    checkDeployedRoutes(change, objects.secrets(), stack -> !applied.contains(stack));
  }

  /**
   * Checks new content of secrets against the deployed routes that would get it.
   *
   * @param stacks selects the stacks whose services are updated
   * @throws RejectedException if a route cannot use the content
   */
  static void checkDeployedRoutes(
      ChangeRequest change, List<DesiredPayload> updates, Predicate<String> stacks) {
    Map<String, DesiredPayload> updated = new HashMap<>();
    updates.stream().filter(it -> !it.external()).forEach(it -> updated.put(it.name(), it));
    if (updated.isEmpty()) {
      return;
    }
    ClusterState state = change.cluster().store().state();
    PayloadStaging staging = new PayloadStaging(change);
    Predicate<FileReference> changes =
        file ->
            Optional.ofNullable(updated.get(file.name()))
                .map(next -> staging.digest(Kind.SECRET, file.name(), next.content()))
                .filter(digest -> !digest.equals(file.digest()))
                .isPresent();
    Function<FileReference, DesiredPayload> content =
        file ->
            Optional.ofNullable(updated.get(file.name()))
                .orElseGet(() -> stored(change, state, file));
    state
        .activeServices()
        .filter(service -> stacks.test(Stack.nameIn(service.meta().labels())))
        .flatMap(service -> state.spec(service.id()).orElseThrow().routes().stream())
        .forEach(route -> checkDeployed(change, route, changes, content));
    if (deployedPasswordFiles(state, Set.of()).anyMatch(changes)
        && exceedsPasswordLimit(change, deployedPasswordFiles(state, Set.of()).map(content))) {
      throw Rejection.invalid(TOO_MANY_PASSWORDS);
    }
  }

  private static Stream<FileReference> deployedPasswordFiles(
      ClusterState state, Set<String> exceptServices) {
    return state.routes().stream()
        .filter(entry -> !exceptServices.contains(entry.serviceName()))
        .flatMap(entry -> Stream.ofNullable(entry.route().basicAuth()))
        .distinct()
        .filter(file ->
            Optional.ofNullable(file.object())
                .flatMap(state::secret)
                .flatMap(secret -> secret.version(file.digest()))
                .isPresent());
  }

  /** A cluster above the limit accepts every change that does not add to it. */
  private static boolean exceedsPasswordLimit(ChangeRequest change, Stream<DesiredPayload> files) {
    ClusterState state = change.cluster().store().state();
    long after = iterations(files);
    return after > MAX_PASSWORD_ITERATIONS
        && after
            > iterations(
                deployedPasswordFiles(state, Set.of()).map(it -> stored(change, state, it)));
  }

  /** The proxy loads equal files once, and does not get invalid ones. */
  private static long iterations(Stream<DesiredPayload> files) {
    return files
        .map(file -> {
          try {
            return PasswordFile.parse(file.content());
          } catch (IllegalArgumentException e) {
            return PasswordFile.EMPTY;
          }
        })
        .distinct()
        .mapToLong(PasswordFile::iterations)
        .sum();
  }

  private static void checkDeployed(
      ChangeRequest change,
      Route route,
      Predicate<FileReference> changes,
      Function<FileReference, DesiredPayload> content) {
    FileReference users = route.basicAuth();
    FileReference chain = route.tlsCertificate();
    FileReference key = route.tlsKey();
    String hint = "";
    try {
      if (users != null && changes.test(users)) {
        PasswordFile.parse(content.apply(users).content());
      }
      if (chain != null && key != null && (changes.test(chain) || changes.test(key))) {
        hint = "; to replace a certificate and its key together, apply both in one command";
        checkPair(change, route.host(), content.apply(chain), content.apply(key));
      }
    } catch (IllegalArgumentException e) {
      throw Rejection.invalid(
          "route %s cannot use the new content: %s%s"
              .formatted(route.name(), e.getMessage(), hint));
    }
  }

  /**
   * Checks a certificate and its key. A pair that the host has in a retained revision is accepted,
   * so that its expiry blocks neither an unrelated change nor a return to earlier files.
   */
  private static void checkPair(
      ChangeRequest change, String host, DesiredPayload chain, DesiredPayload key) {
    ClusterState state = change.cluster().store().state();
    try {
      // The certificate classes are loaded only by this call.
      UserCertificateCheck.check(chain, key, host, state.time());
    } catch (IllegalArgumentException e) {
      if (state
          .resources(Kind.SERVICE_REVISION)
          .flatMap(revision -> ((ServiceRevision) revision).spec().routes().stream())
          .noneMatch(route ->
              route.host().equals(host)
                  && hasContent(change, route.tlsCertificate(), chain)
                  && hasContent(change, route.tlsKey(), key))) {
        throw e;
      }
    }
  }

  private static boolean hasContent(
      ChangeRequest change, @Nullable FileReference file, DesiredPayload secret) {
    return file != null
        && file.digest()
            .equals(
                new PayloadStaging(change).digest(Kind.SECRET, secret.name(), secret.content()));
  }

  private static DesiredPayload stored(
      ChangeRequest change, ClusterState state, FileReference file) {
    PayloadVersion version =
        ObjectLookup.secret(state, String.valueOf(file.object()))
            .version(file.digest())
            .orElseThrow();
    return new DesiredPayload(file.name(), Map.of(), false, change.cluster().decrypt(version));
  }

  private void checkAll() {
    DesiredObjects objects = manifests.state();
    Stream.concat(
            objects.secrets().stream(),
            objects.stacks().stream().flatMap(stack -> stack.secrets().stream()))
        .filter(secret -> !secret.external() && !skipped.contains(secret.name()))
        .forEach(secret -> secrets.put(secret.name(), secret));
    objects.stacks().forEach(stack -> stack.services().forEach(this::checkService));
    checkPasswordLimit(objects.stacks().stream().flatMap(it -> it.services().stream()).toList());
    if (!errors.isEmpty()) {
      throw OperationException.invalidManifest(
          Stream.concat(errors.stream(), manifests.problems().stream()).toList());
    }
  }

  private void checkPasswordLimit(List<ServiceSpec> services) {
    ClusterState state = change.cluster().store().state();
    Stream<DesiredPayload> kept =
        deployedPasswordFiles(
                state, services.stream().map(ServiceSpec::name).collect(Collectors.toSet()))
            .map(file ->
                Optional.ofNullable(find(file)).orElseGet(() -> stored(change, state, file)));
    Stream<DesiredPayload> applied =
        services.stream()
            .flatMap(service -> service.routes().stream())
            .flatMap(route -> Stream.ofNullable(route.basicAuth()))
            .distinct()
            .flatMap(file -> Stream.ofNullable(findOrRead(file)));
    services.stream()
        .filter(service -> firstRouteWithUsers(service) >= 0)
        .findFirst()
        .filter(_ -> exceedsPasswordLimit(change, Stream.concat(kept, applied)))
        .ifPresent(it -> report(it, firstRouteWithUsers(it), "basic_auth", TOO_MANY_PASSWORDS));
  }

  private static int firstRouteWithUsers(ServiceSpec service) {
    return service.routes().stream().map(route -> route.basicAuth() != null).toList().indexOf(true);
  }

  private void checkService(ServiceSpec service) {
    for (int i = 0; i < service.routes().size(); i++) {
      checkCertificate(service, i);
      checkPasswordFile(service, i);
    }
  }

  private void checkCertificate(ServiceSpec service, int index) {
    Route route = service.routes().get(index);
    DesiredPayload chain = findOrRead(route.tlsCertificate());
    DesiredPayload key = findOrRead(route.tlsKey());
    if (chain == null || key == null || !checkedHosts.add(route.host())) {
      return;
    }
    try {
      checkPair(change, route.host(), chain, key);
    } catch (IllegalArgumentException e) {
      report(service, index, "tls_certificate", "route " + route.name() + ": " + e.getMessage());
    }
  }

  private void checkPasswordFile(ServiceSpec service, int index) {
    DesiredPayload users = find(service.routes().get(index).basicAuth());
    if (users == null || !checkedPasswordFiles.add(users.name())) {
      return;
    }
    try {
      PasswordFile.parse(users.content());
    } catch (IllegalArgumentException e) {
      String message = "the 'basic_auth' secret is not a valid password file: " + e.getMessage();
      report(service, index, "basic_auth", message);
    }
  }

  private @Nullable DesiredPayload find(@Nullable FileReference secret) {
    return secret == null ? null : secrets.get(secret.name());
  }

  /** Also finds an external secret, if the requester may use it, because errors reveal content. */
  private @Nullable DesiredPayload findOrRead(@Nullable FileReference secret) {
    if (secret == null || secrets.containsKey(secret.name()) || skipped.contains(secret.name())) {
      return find(secret);
    }
    Access access = change.principal().access();
    return ObjectLookup.findByName(change.cluster().store().state(), Kind.SECRET, secret.name())
        .filter(found ->
            access.has(Access.Grant.EXTERNAL_SECRETS)
                || access.manages(Stack.nameIn(found.meta().labels())))
        .flatMap(_ -> change.cluster().readSecret(secret.name()))
        .map(content -> new DesiredPayload(secret.name(), Map.of(), false, content))
        .orElse(null);
  }

  private void report(ServiceSpec service, int index, String key, String message) {
    Position at =
        manifests.positionOf(
            service.name(), List.of("x-skep", "routes", Integer.toString(index), key));
    errors.add(new Problem(Problem.Severity.ERROR, at.file(), at.line(), at.column(), message));
  }
}
