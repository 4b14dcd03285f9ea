package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The rights of a client (docs/guides/access-control.md).
 *
 * @param role the role; a missing role is read as {@link Role#NONE}
 * @param stacks the names of the stacks that a deployer manages, in which {@code *} matches any
 *     characters; a deployer without patterns manages no stack
 * @param grants the exceptions to a deployer's limits
 * @param domains the hosts to which a deployer's routes are limited, in which {@code *} matches any
 *     characters, or empty for no limit
 * @param quota the limits on the sum of a deployer's stacks, or null if it has only the defaults
 */
public record Access(
    Role role,
    List<String> stacks,
    Set<Grant> grants,
    List<String> domains,
    @Nullable Quota quota) {
  /** The rights of a client that presented no valid credentials. */
  public static final Access NONE = new Access(Role.NONE, List.of(), Set.of());

  /** The rights of a viewer. */
  public static final Access VIEWER = new Access(Role.VIEWER, List.of(), Set.of());

  /** The rights of an administrator. */
  public static final Access ADMIN = new Access(Role.ADMIN, List.of(), Set.of());

  /** Maximum number of stack patterns and of domains, which bounds the cost of authorization. */
  public static final int MAX_PATTERNS = 64;

  private static final Pattern STACK_PATTERN = Pattern.compile("[a-zA-Z0-9_.*-]{1,63}");

  private static final Pattern DOMAIN_PATTERN =
      Pattern.compile("(?=.{1,253}$)[a-z0-9*-]+(?:\\.[a-z0-9*-]+)*");

  public Access {
    role = Objects.requireNonNullElse(role, Role.NONE);
    stacks = Immutable.list(stacks);
    // An EnumSet has the same order in every process, so equal values are encoded identically.
    grants =
        grants == null || grants.isEmpty()
            ? Set.of()
            : Collections.unmodifiableSet(EnumSet.copyOf(grants));
    domains = Immutable.list(domains);
    quota = Quota.DEFAULT.equals(quota) ? null : quota;
  }

  /** Creates rights with the default quota. */
  public Access(Role role, List<String> stacks, Set<Grant> grants, List<String> domains) {
    this(role, stacks, grants, domains, null);
  }

  /** Creates rights that are not limited to domains. */
  public Access(Role role, List<String> stacks, Set<Grant> grants) {
    this(role, stacks, grants, List.of());
  }

  /** Returns the rights of a deployer of the stacks that match the patterns. */
  public static Access deployer(List<String> stacks, Grant... grants) {
    return new Access(Role.DEPLOYER, stacks, Set.copyOf(Arrays.asList(grants)));
  }

  /** Returns why these rights cannot be given to a client, or empty if they are valid. */
  public Optional<String> findProblem() {
    if (role == Role.NONE) {
      return Optional.of("a role is required: viewer, deployer or admin");
    }
    return findStackProblem().or(this::findDomainProblem).or(this::findQuotaProblem);
  }

  /** Returns why the quota is invalid, or empty if it is valid. */
  public Optional<String> findQuotaProblem() {
    return role != Role.DEPLOYER && quota != null
        ? Optional.of("a quota applies only to the deployer role")
        : quotaOrDefault().findProblem();
  }

  /** Returns the quota, or {@link Quota#DEFAULT} if none is set. */
  public Quota quotaOrDefault() {
    return quota == null ? Quota.DEFAULT : quota;
  }

  private Optional<String> findStackProblem() {
    if (role != Role.DEPLOYER) {
      return stacks.isEmpty() && grants.isEmpty()
          ? Optional.empty()
          : Optional.of("stack patterns and grants apply only to the deployer role");
    }
    return findPatternProblem("a deployer", stacks);
  }

  /**
   * Returns why stack patterns are invalid, or empty if they are valid.
   *
   * @param owner the subject of the message, for example {@code a deployer}
   */
  public static Optional<String> findPatternProblem(String owner, List<String> stacks) {
    if (stacks.isEmpty() || stacks.size() > MAX_PATTERNS) {
      return Optional.of(
          "%s needs 1 to %d stack patterns, such as 'shop', 'shop-*' or '*'"
              .formatted(owner, MAX_PATTERNS));
    }
    return stacks.stream()
        .filter(pattern -> !STACK_PATTERN.matcher(pattern).matches())
        .findFirst()
        .map(pattern ->
            "invalid stack pattern '" + pattern + "': must be a stack name, which may contain '*'");
  }

  /** Returns why the domains are invalid, or empty if they are valid. */
  public Optional<String> findDomainProblem() {
    if (role != Role.DEPLOYER && !domains.isEmpty()) {
      return Optional.of("domains apply only to the deployer role");
    }
    if (domains.size() > MAX_PATTERNS) {
      return Optional.of(
          "a deployer can have at most %d domains; combine them with '*'".formatted(MAX_PATTERNS));
    }
    return domains.stream()
        .filter(pattern -> !DOMAIN_PATTERN.matcher(pattern).matches())
        .findFirst()
        .map(pattern ->
            "invalid domain '%s': must be a lowercase DNS name, such as shop.example.com or *.example.com"
                .formatted(Strings.oneLine(pattern)));
  }

  /** Returns whether the role is {@link Role#ADMIN}. */
  public boolean isAdmin() {
    return role == Role.ADMIN;
  }

  /** Returns whether the client is an administrator, or a deployer with the grant. */
  public boolean has(Grant grant) {
    return isAdmin() || (role == Role.DEPLOYER && grants.contains(grant));
  }

  /**
   * Returns whether the client may change a stack.
   *
   * @param stack the stack's name, or empty for the objects outside of all stacks, which only
   *     administrators manage
   */
  public boolean manages(String stack) {
    return isAdmin()
        || (role == Role.DEPLOYER
            && !stack.isEmpty()
            && stacks.stream().anyMatch(pattern -> Strings.matchesWildcard(pattern, stack)));
  }

  /**
   * Returns whether the client's domains permit a route for a lowercase host name. Only a star of a
   * pattern matches that of a wildcard host, so the pattern then matches all names of the wildcard.
   */
  public boolean mayRoute(String host) {
    return isAdmin()
        || domains.isEmpty()
        || domains.stream().anyMatch(pattern -> Strings.matchesWildcard(pattern, host));
  }

  /** A named set of permissions. */
  public enum Role {
    /** Has no permissions. This role cannot be assigned. */
    NONE,
    /** Reads the cluster state, except for credentials and environment values. */
    VIEWER,
    /** Reads like a viewer, and manages some stacks. */
    DEPLOYER,
    /** Has all permissions, which is equivalent to root on every node. */
    ADMIN;

    /** Returns the lowercase name used in commands and messages. */
    public String wireName() {
      return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Parses the name of a role that can be assigned.
     *
     * @throws IllegalArgumentException if there is no such role; the message lists the roles
     */
    public static Role parse(String name) {
      return EnumSet.range(VIEWER, ADMIN).stream()
          .filter(role -> role.wireName().equals(name))
          .findFirst()
          .orElseThrow(() ->
              new IllegalArgumentException(
                  "invalid role '" + name + "': must be viewer, deployer or admin"));
    }
  }

  /** An exception to a deployer's limits. */
  public enum Grant {
    /** Allows bind mounts, volume drivers and their options. It is equivalent to root. */
    BIND_MOUNTS,
    /** Allows options that weaken a container's isolation. It is equivalent to root. */
    PRIVILEGED,
    /** Allows the host's network, and choosing the subnets of networks. */
    HOST_NETWORK,
    /** Allows host-mode ports, and publishing ports below 1024 other than 80 and 443. */
    HOST_PORTS,
    /** Allows attaching services to networks outside the deployer's stacks. */
    EXTERNAL_NETWORKS,
    /** Allows mounting secrets and configs outside the deployer's stacks. */
    EXTERNAL_SECRETS,
    /** Allows mounting volumes outside the deployer's stacks. */
    EXTERNAL_VOLUMES,
    /** Allows running tasks on dedicated nodes. */
    @SinceLevel(2)
    DEDICATED_NODES;

    /** Returns the name used in commands and messages, for example {@code bind-mounts}. */
    public String wireName() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Parses the name of a grant.
     *
     * @throws IllegalArgumentException if there is no such grant; the message lists the grants
     */
    public static Grant parse(String name) {
      for (Grant grant : values()) {
        if (grant.wireName().equals(name)) {
          return grant;
        }
      }
      throw new IllegalArgumentException(
          "invalid grant '%s': must be one of %s"
              .formatted(
                  name,
                  Arrays.stream(values()).map(Grant::wireName).collect(Collectors.joining(", "))));
    }
  }
}
