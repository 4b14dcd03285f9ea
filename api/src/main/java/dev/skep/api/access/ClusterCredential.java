package dev.skep.api.access;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A reference from a cluster-level object to a secret. Such a secret must not belong to a stack,
 * because the stack's deployers can read and replace it.
 *
 * @param user describes the object, as in {@code backup nightly}
 * @param secret the name of the secret, which does not have to exist
 */
public record ClusterCredential(String user, String secret) {
  /** The kinds whose objects can refer to secrets by name. */
  public static final List<Kind> USER_KINDS =
      List.of(
          Kind.CLUSTER,
          Kind.INGRESS,
          Kind.BACKUP,
          Kind.GITSOURCE,
          Kind.NOTIFICATION,
          Kind.IDENTITYPROVIDER,
          Kind.FLOATINGADDRESS);

  /** Returns the references of all objects. */
  public static Stream<ClusterCredential> all(ClusterState state) {
    return users(state).flatMap(ClusterCredential::of);
  }

  /** Returns the objects that can refer to secrets by name. */
  public static Stream<Resource> users(ClusterState state) {
    return USER_KINDS.stream().flatMap(state::resources);
  }

  /** Returns the references of an object. Services have none, because they use secrets by ID. */
  public static Stream<ClusterCredential> of(Resource object) {
    String name = object.meta().name();
    return switch (object) {
      case Cluster it -> of("the dashboard", it.spec().effectiveDashboard().secrets());
      case Ingress it -> of("the Ingress", it.spec().acme().secrets());
      case ScheduledBackup it -> of("backup " + name, it.spec().repository().secrets().values());
      case GitSource it -> of("Git source " + name, it.spec().secrets());
      case Notification it -> of("notification " + name, it.spec().secrets());
      case IdentityProvider it -> of("identity provider " + name, it.spec().secrets());
      case FloatingAddress it -> of("floating address " + name, it.spec().secrets());
      default -> Stream.empty();
    };
  }

  private static Stream<ClusterCredential> of(String user, Collection<String> secrets) {
    return secrets.stream().distinct().sorted().map(secret -> new ClusterCredential(user, secret));
  }

  /** Returns why an object cannot be deleted, or empty unless it is a secret that is in use. */
  public static Optional<String> checkDeletion(Stream<Resource> users, Resource object) {
    return users
        .flatMap(ClusterCredential::of)
        .filter(it -> object.kind() == Kind.SECRET && it.secret.equals(object.meta().name()))
        .map(it ->
            "secret '%s' is in use by %s; change or delete that first, or replace the value with 'skep secret update'"
                .formatted(it.secret, it.user))
        .min(Comparator.naturalOrder());
  }

  /** Returns the stack to which the secret belongs, or an empty string if there is none. */
  public String stack(ClusterState state) {
    return state
        .idByName(Kind.SECRET, secret)
        .flatMap(state::secret)
        .map(it -> Stack.nameIn(it.meta().labels()))
        .orElse("");
  }
}
