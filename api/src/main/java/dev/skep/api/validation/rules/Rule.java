package dev.skep.api.validation.rules;

import dev.skep.api.value.NameRules;
import java.util.Locale;

/** The validation rules, each with its error messages for API requests and for manifests. */
public enum Rule {
  NAME_REQUIRED("%s", "the service's %s"),
  NAME_TOO_LONG(
      "name must be " + NameRules.MAX_OBJECT_NAME_LENGTH + " characters or fewer",
      "the service's %s"),
  INVALID_NAME("name must be valid as a DNS name component", "the service's %s"),
  IMAGE_REQUIRED("ContainerSpec: image reference must be provided", "the service has no image"),
  MIN_CPUS("invalid cpu value %s: Must be at least 0.001", "'cpus' must be at least %2$s"),
  MIN_MEMORY("invalid memory value %s: Must be at least 4MiB", "'memory' must be at least %2$s"),
  NOT_NEGATIVE("TaskSpec: %s cannot be negative", "'%2$s' must not be negative"),
  FAILURE_RATIO(
      "TaskSpec: %s-maxfailureratio cannot be less than 0 or bigger than 1",
      "'max_failure_ratio' must be between 0 and 1"),
  HEALTH_DURATION(
      "ContainerSpec: %s in HealthConfig cannot be less than 1ms", "'%2$s' must be at least 1ms"),
  DATA_PATH("'x-skep.data' takes absolute paths in the container, such as /data, and not '%s'"),
  DATA_NOT_SHAREABLE(
      "'%s' cannot be shared, because no named volume or host path is mounted there; mount one, or declare the path as disposable"),
  READINESS_JOB("'readiness' applies only to long-running services, not to jobs"),
  READINESS_TEST(
      "a readiness check needs a 'test': a string, or a list with CMD or CMD-SHELL and a command"),
  READINESS_RETRIES("'retries' of a readiness check must be at least 1"),
  LIFECYCLE_HOOK_COUNT("'%s' can have at most %s hooks; combine them in a script"),
  LIFECYCLE_HOOK_COMMAND("the 'command' of a hook must not be empty"),
  LIFECYCLE_HOOK_DIRECTORY("the 'working_dir' of a hook must be an absolute path, not '%s'"),
  LIFECYCLE_DURATION("'%s' must be between %sms and %sh"),
  HEALTH_RETRIES(
      "ContainerSpec: Retries in HealthConfig cannot be negative",
      "'retries' must not be negative"),

  CONSTRAINT(
      "constraint expected one operator from ==, !=",
      "invalid constraint '%s': use == or !=, as in node.labels.disk == ssd"),
  CONSTRAINT_KEY("key '%s' is invalid", "invalid constraint key '%s'"),
  CONSTRAINT_VALUE("value '%s' is invalid", "constraint value '%s' contains an invalid character"),
  CONSTRAINT_WITHOUT_VALUE("value '' is invalid", "the constraint '%s' has no value"),

  MOUNT_TARGET(
      "invalid mount target, must be an absolute path: %s",
      "the container path '%s' must start with '/'"),
  DRIVE_AS_TARGET(
      MOUNT_TARGET.requestMessage,
      MOUNT_TARGET.manifestMessage
          + "; a single letter before ':' is read as a Windows drive, so give the volume a longer"
          + " name"),
  DUPLICATE_MOUNT("ContainerSpec: duplicate mount point: %s", "duplicate mount point %s"),
  DUPLICATE_FILE_TARGET(
      "%s references '%s' and '%s' have a conflicting target: '%s'",
      "another %s already uses the target '%4$s'"),

  INGRESS_PORT_WITH_DNSRR(
      "EndpointSpec: port published with ingress mode can't be used with dnsrr mode",
      "endpoint_mode dnsrr requires all ports to use mode host; change the endpoint mode or the"
          + " port mode"),
  DUPLICATE_PORT(
      "EndpointSpec: duplicate published ports provided", "port %s is already published"),
  INGRESS_ATTACHMENT(
      "Service cannot be explicitly attached to the ingress network \"ingress\"",
      "services cannot attach to the ingress network directly; publish a port instead"),
  CLIENT_IP_IN_HOST_MODE(
      "'preserve_client_ip' applies only to routing mesh ports; remove it, because a port with mode"
          + " host already receives the client's address"),
  HOST_IP_NOT_LOOPBACK(
      "cannot publish a port only on '%s', because each node has different addresses; write"
          + " 127.0.0.1 to accept connections only from the node itself, or remove the address to"
          + " accept them on all addresses"),
  HOST_IP_ALL_IPV6(
      "cannot publish a port only on IPv6 addresses; write [::1] to accept connections only from"
          + " the node itself, or remove the address to accept them over both IPv4 and IPv6"),
  CLIENT_IP_ON_LOOPBACK(
      "'preserve_client_ip' applies only to external clients, which cannot reach a port on %s;"
          + " remove the option"),
  SCTP_ON_IPV6_LOOPBACK("cannot publish an SCTP port on ::1; write 127.0.0.1 instead"),
  LOOPBACK_ON_HOST_NETWORK(
      "cannot limit a port to %1$s on network host, where the program chooses its addresses; remove"
          + " the port and configure the program to listen on %1$s, or use an overlay network"),
  LOOPBACK_WITHOUT_OVERLAY(
      "cannot limit a port with mode host to %s without an overlay network, because other hosts can"
          + " reach the engine's bridge network; remove mode host, or use an overlay network"),
  EXCLUSIVE_NETWORK(
      "network %1$s cannot be combined with network %2$s; remove one of them from the service"),
  PORT_WITHOUT_NETWORK(
      "a service on network none cannot publish port %s; remove the port or use another network"),
  ROUTING_MESH_ON_HOST_NETWORK(
      "a service on network host cannot use the routing mesh, and already listens on port %s of its"
          + " node; remove the port, publish it with mode host, or use an overlay network"),
  REMAPPED_PORT_ON_HOST_NETWORK(
      "a service on network host cannot publish port %1$s as %2$s; publish it as %1$s, or use an"
          + " overlay network"),

  ROUTE_HOST(
      "invalid route host '%s': use a DNS name without a scheme, such as shop.example.com, and"
          + " write an international name in its xn-- form"),
  WILDCARD_ROUTE(
      "invalid wildcard host '%s': use * as the whole first label, followed by at least two labels,"
          + " as in *.example.com"),
  ROUTE_PATH(
      "invalid route path '%s': use a prefix such as /api/v1, with up to 200 letters, digits and"
          + " . _ ~ @ -"),
  ROUTE_PORT("a route needs the 'port' on which the service listens, between 1 and 65535"),
  ROUTE_TIMEOUT("a route's '%s' must be between 1s and 24h"),
  HSTS_WITHOUT_TLS("'hsts' requires HTTPS; remove it or 'tls: none'"),
  HEADER_NAME("invalid header name '%s': use letters, digits and hyphens"),
  HEADER_RESERVED("a route cannot set the header %s, which the service or the proxy controls"),
  HEADER_DUPLICATE("the header %s is set twice; names are case-insensitive"),
  HEADER_VALUE("the value of the header %s must be one line of printable ASCII characters"),
  HEADERS_SIZE("a route can set at most %s headers, with at most %s characters in all"),
  RATE_LIMIT_REQUESTS("a rate limit's 'requests' must be between 1 and %s"),
  RATE_LIMIT_PERIOD("a rate limit's 'period' must be between 1s and 1h"),
  NO_PREFIX("'strip_prefix' requires a 'path' other than /"),
  REDIRECT_URL(
      "invalid redirect '%s': use a URL without a query, such as https://shop.example.com or"
          + " https://example.com/shop"),
  REDIRECT_WITH_PORT("a route cannot have both 'redirect' and 'port'; remove one of them"),
  REDIRECT_LOOP("the redirect to %s matches the same route again; use another host or path"),
  ADDRESS_RANGE("invalid address '%s': use an IP address or a CIDR range, such as 10.1.0.0/16"),
  ADDRESS_RANGE_COUNT("the list can have at most %s addresses; combine them into CIDR ranges"),
  CERTIFICATE_WITHOUT_KEY("'tls_certificate' and 'tls_key' must be set together"),
  CERTIFICATE_WITH_TLS("a route with 'tls_certificate' cannot also set 'tls'; remove one of them"),
  DUPLICATE_ROUTE("the service already has a route for %s"),
  ROUTE_TLS_CONFLICT(
      "all routes for %s must have the same 'tls', 'tls_certificate' and 'tls_key', because a host"
          + " has one certificate"),
  TRIGGERED_JOB_REPLICAS(
      "a job with triggers has no replicas or completions; start a run with 'skep job run'"),
  ROUTE_ON_JOB("'routes' apply only to long-running services, not to jobs"),
  ROUTE_WITHOUT_NETWORK(
      "the proxy cannot reach a service on network %s; remove the routes or use an overlay network"),
  ROLLOUT_ROUTE("'rollout' counts the requests of routes; add one to x-skep.routes"),
  ROLLOUT_ERROR_RATE("'max_error_rate' must be above 0%% and at most 100%%, such as 1%% or 0.01"),
  ROLLOUT_CONTINUE(
      "failure_action 'continue' ignores the failures that x-skep.rollout detects; use 'rollback'"
          + " or 'pause'"),
  DISRUPTION_LIMIT(
      "'max_unavailable' must be at least 1; with 0, no update or drain could ever stop a task"),
  DISRUPTION_ONE_TIME("'disruption' does not apply to tasks that run to completion; remove it"),
  DISRUPTION_GROUP("invalid 'group': %s"),
  DISRUPTION_MISMATCH(
      "service %s of group '%s' has a lower 'max_unavailable'; set the same value for the whole group"),
  CANARY_MODE("'canary' applies only to replicated services; remove it to keep 'max_error_rate'"),
  CANARY_SINGLETON(
      "a canary would be a second task of a singleton; remove 'canary' or 'singleton'"),
  CANARY_PINNED(
      "a canary cannot run with a pinned volume, because two tasks would then write to the same"
          + " files; remove 'canary', or use two replicas if they can share the volume"),
  CANARY_HOST_PORT(
      "a canary would receive all connections to a host-mode port on its node; remove 'canary', or"
          + " publish the port in ingress mode"),
  CANARY_REPLICAS("'replicas' of a canary must be between 1 and %s"),
  CANARY_TRAFFIC("'traffic' must be a whole percentage from 1%% to 99%%, such as 10%%"),
  CANARY_DURATION("'duration' must be above 0s; omit it to wait for 'skep service promote'"),
  AUTOSCALE_MODE("'autoscale' applies only to replicated services, not to global services or jobs"),
  AUTOSCALE_SINGLETON("a singleton has at most one replica; remove 'autoscale' or 'singleton'"),
  AUTOSCALE_PINNED(
      "cannot autoscale a service whose replicas have their own copies of a volume, because they"
          + " would not share the data; remove 'autoscale', or set the volume label dev.skep.pin to \"false\" if each"
          + " node can have its own copy"),
  AUTOSCALE_MIN("'min' must be at least 1; to stop an autoscaled service, scale it to 0"),
  AUTOSCALE_BOUNDS("'min' (%s) must not be greater than 'max' (%s)"),
  AUTOSCALE_TARGET("'autoscale' needs a target: set 'cpu', 'memory' or 'requests_per_second'"),
  AUTOSCALE_RESOURCE(
      "the '%1$s' target is a percentage of a reservation or limit; set"
          + " deploy.resources.reservations.%2$s or deploy.resources.limits.%2$s"),
  AUTOSCALE_UNREACHABLE(
      "the '%s' target of %s%% plus the 10%% tolerance is not below the limit in"
          + " deploy.resources.limits, so the service would never scale up; lower the target or"
          + " raise the limit"),
  AUTOSCALE_ROUTE("'requests_per_second' counts the requests of routes; add one to x-skep.routes"),
  AUTOSCALE_WINDOW("'%s' must be between 0s and 1h"),
  STANDBY_MODE("'standby' applies only to replicated services, not to global services or jobs"),
  STANDBY_VOLUME(
      "'standby' requires a pinned volume; mount a named local volume that is writable and does not"
          + " set 'pin: false'"),
  STANDBY_NETWORK_VOLUME(
      "'standby' copies only local volumes, but the driver or the options of volume %s store its"
          + " data elsewhere; use a local volume, or remove 'standby'"),
  STANDBY_SHARED(
      "'standby' cannot copy volume %s, because each node has its own copy; scale the service to"
          + " one replica first, or put {{.Task.Slot}} in the volume's name if each replica has its"
          + " own data. For uploads, see docs/guides/volumes.md#share-files-between-replicas"),
  STANDBY_SINGLETON(
      "'failover: automatic' requires 'singleton: true', which stops the task on a lost node before"
          + " another one starts; a service with several replicas needs 'failover: manual'"),
  STANDBY_INTERVAL("'every' must be between 5s and 24h"),
  STANDBY_PAUSE("'max_pause' must be between 10ms and 1m, and not longer than 'every'"),
  STANDBY_AGE("'max_age' must be between 'every' (%ss) and 720h"),
  STANDBY_LEASE(
      "with 'failover: automatic', 'max_age' must be longer than 'every' plus the singleton's lease"
          + " (%ss), because a disconnected node accepts writes until the lease expires"),
  BACKUP_PAUSE("'max_pause' must be between 10ms and 1m"),
  BACKUP_JOB("'backup' applies only to services, not to jobs"),
  BACKUP_VOLUME("'backup' has no effect, because the service does not mount a named local volume"),
  BACKUP_STOP(
      "'stop' in x-skep.backup requires a writable pinned volume; use one replica or one volume"
          + " for each slot, or remove 'stop'"),
  BACKUP_TIMEOUT("'timeout' must be between 1s and 24h"),
  REPLICAS("Number of replicas must be non-negative", "'replicas' must not be negative"),
  MAX_TASKS("%s %s exceed the limit of " + ServiceRules.MAX_REPLICAS),
  CONCURRENT_TASKS(
      "Maximum concurrent jobs must not be negative", "'replicas' must not be negative"),
  COMPLETIONS("Total completed jobs must not be negative", "'replicas' must not be negative"),
  ZERO_CONCURRENCY(
      "a job with a concurrency of 0 never completes; allow at least 1 concurrent task"),
  JOB_UPDATE_CONFIG(
      "Jobs may not have an update config",
      "'update_config' is not supported for jobs: changing a job runs it again"),

  PLACEMENT_ITEMS("'%s' can have at most " + PlacementRules.MAX_ITEMS + " items"),
  PLACEMENT_WEIGHT("'weight' must be an integer between 1 and %s"),
  PLACEMENT_GLOBAL(
      "'%s' does not apply to a global service or job, which runs on every eligible node; use 'require', or set a rule on the other service"),
  PLACEMENT_CONTRADICTION(
      "no node can satisfy '%s' together with the other conditions on %s in 'constraints' and 'require'; to accept several values, use 'KEY in (A, B)'"),
  EXPRESSION(
      "invalid expression '%s'; use KEY == VALUE, KEY != VALUE, KEY in (A, B), KEY notin (A, B), KEY or !KEY, with quotes only around the whole expression"),
  EXPRESSION_LENGTH("an expression can have at most " + NodeExpression.MAX_LENGTH + " characters"),
  EXPRESSION_KEY(
      "unknown node attribute '%s'; use node.labels.NAME, engine.labels.NAME, or one of %s%s"),
  EXPRESSION_WITHOUT_VALUE("every node has %s; compare it with a value"),
  EXPRESSION_VALUE("%s must be %s, not '%s'"),
  DEDICATION("%s"),
  AFFINITY_PER(
      "'per' must be node.labels.NAME or engine.labels.NAME; omit it to compare individual nodes"),
  AFFINITY_SELF(
      "'with' cannot name the service itself; to keep its replicas in one place, use 'require'"),
  AFFINITY_UNKNOWN("'%s' names '%s', which is not an enabled service of this stack%s"),
  AFFINITY_JOB(
      "'with' cannot require the job '%s', because its tasks end; set the rule on the job, or add a 'weight'"),
  AFFINITY_CONSTRAINTS("%s, but their conditions on %s exclude each other; make them overlap"),
  AFFINITY_REPLICAS(
      "%s, which has too few replicas for 'apart' or 'max_replicas_per_node' to be met; change the replicas, or add a 'weight' to a rule"),
  APART_CONTRADICTION(
      "'%s' cannot run apart from '%s', because %s; remove the rule, or add a 'weight'"),
  ISOLATED_JOB("'disconnect' and 'singleton' apply only to long-running services, not to jobs"),
  ISOLATION_TIME("'%s' must be between %ss and %ss"),
  SINGLETON_REPLICAS(
      "a singleton can have at most one replica; set replicas to 1 or remove 'singleton'"),
  SINGLETON_ORDER(
      "a singleton cannot use start-first because two tasks would run at the same time; set order:"
          + " stop-first or remove 'singleton'"),
  SINGLETON_GRACE(
      "'singleton_lease' (%ss) must be longer than 'stop_grace_period' (%ss), because a singleton"
          + " must stop before its lease expires"),
  SINGLETON_PRE_STOP(
      "'singleton_lease' (%ss) must be longer than 'stop_grace_period' plus the timeouts of 'pre_stop' (%ss); set a longer lease, or a shorter 'x-skep.timeout' on the hooks"),
  SINGLETON_DISCONNECT(
      "'disconnect_after' (%ss) must be shorter than 'singleton_lease' (%ss), because the task is"
          + " always stopped when its lease expires"),

  EMPTY_PAYLOAD(
      "%s data must be larger than 0 and less than %s bytes",
      "the content is empty; a %s must contain at least one byte"),
  PAYLOAD_TOO_LARGE(
      EMPTY_PAYLOAD.requestMessage, "the content is too large; a %s must be smaller than %s bytes"),

  NETWORK_DRIVER(
      "driver %s is not supported; cluster networks must use the overlay driver, which is the"
          + " default"),
  NETWORK_OPTION("%s"),
  MULTIPLE_SUBNETS(
      "multiple subnets (%s) are not supported because each node's bridge can have only one; use"
          + " one larger subnet or create several networks"),
  SUBNET("invalid subnet %s: use IPv4 CIDR notation, such as 10.1.0.0/16"),
  SUBNET_TOO_SMALL("subnet %s is too small; the smallest supported size is /%s"),
  GATEWAY_WITHOUT_SUBNET("no matching subnet for gateway %s"),
  GATEWAY_RESERVED("gateway %s is the first or last address of %s"),
  MULTIPLE_GATEWAYS("subnet %s has more than one gateway"),
  RANGE_WITHOUT_SUBNET("no matching subnet for range %s"),
  MULTIPLE_RANGES("subnet %s has more than one IP range"),
  ADDRESS_POOL("invalid address pool %s: use IPv4 CIDR notation, such as 10.0.0.0/8"),
  ADDRESS_POOL_COUNT("specify between 1 and " + NetworkRules.MAX_POOLS + " address pools, not %s"),
  ADDRESS_POOL_OVERLAP("address pool %s overlaps with %s; remove one of them"),
  SUBNET_SIZE("the subnet prefix length for address pool %s must be between %s and %s, not %s"),

  /**
   * Violated by a setting that the Docker Engine always rejects. The format arguments are the error
   * message and a prefix that names the affected item.
   */
  ENGINE("%2$s%1$s", "%1$s"),
  MIN_CPU_LIMIT("the CPU limit must be at least 0.01", "'cpus' must be at least 0.01"),
  MIN_MEMORY_LIMIT("the memory limit must be at least 6m", "'memory' must be at least 6m");

  private final String requestMessage;
  private final String manifestMessage;

  /**
   * Creates a rule that has no equivalent in Swarm and uses the same message for API requests and
   * manifests.
   */
  Rule(String message) {
    this("", message);
  }

  Rule(String requestMessage, String manifestMessage) {
    this.requestMessage = requestMessage;
    this.manifestMessage = manifestMessage;
  }

  /** Formats the error message for a manifest, where the file location provides the context. */
  public String manifestMessage(Object... values) {
    return String.format(Locale.ROOT, manifestMessage, values);
  }

  String requestMessage(String subject, Object... values) {
    return requestMessage.isEmpty()
        ? subject + ": " + manifestMessage(values)
        : String.format(Locale.ROOT, requestMessage, values);
  }
}
