package dev.skep.manifests.tree;

/**
 * The rules by which Compose files are read. All dialects use the same pipeline. Each method names
 * one difference between them.
 */
public enum Dialect {
  /** Strict mode: matches {@code docker stack} exactly, and rejects the same files. */
  DOCKER_STACK,
  /** The default mode: the Compose Specification, which includes all version 3 keys. */
  COMPOSE_SPEC,
  /**
   * The mode of {@code skep stack deploy}: accepts the keys of the default mode, but follows Swarm
   * where {@code docker stack} and {@code docker compose} give a file different meanings.
   */
  STACK_DEPLOY;

  /**
   * Returns whether {@code docker compose} determines the meaning of a file that {@code docker
   * stack} also accepts but runs differently.
   */
  public boolean followsDockerCompose() {
    return this == COMPOSE_SPEC;
  }

  /** Returns the dialect for the files of one stack. Strict mode takes precedence. */
  public static Dialect of(boolean strict, boolean stackDeploy) {
    return strict ? DOCKER_STACK : stackDeploy ? STACK_DEPLOY : COMPOSE_SPEC;
  }

  /**
   * Returns whether {@code version} selects the allowed keys and must be the same in all files. If
   * so, the keys and YAML tags that only the Compose Specification defines are not available.
   */
  public boolean isVersioned() {
    return this == DOCKER_STACK;
  }

  /**
   * Returns whether interpolation follows the Compose Specification: expressions can be nested, a
   * lone dollar sign is literal, and top-level extension fields are not interpolated.
   */
  public boolean hasSpecInterpolation() {
    return this != DOCKER_STACK;
  }

  /**
   * Returns whether values are decoded as the Docker CLI decodes them into Go types: a value of the
   * wrong type is an error, unknown keys are dropped, and an empty value is the same as no value.
   */
  public boolean decodesLikeDockerCli() {
    return this == DOCKER_STACK;
  }

  /**
   * Returns whether files are merged in canonical form, with the Docker CLI's rules that discard
   * some values of later files.
   */
  public boolean mergesLikeDockerCli() {
    return this == DOCKER_STACK;
  }

  /**
   * Returns whether the names and restart conditions that only {@code docker compose} accepts are
   * converted to those of a cluster.
   */
  public boolean convertsComposeForms() {
    return this != DOCKER_STACK;
  }

  /**
   * Returns whether keys that the Docker CLI ignores, such as {@code privileged}, take effect, and
   * whether services are checked against the cluster's rules.
   */
  public boolean appliesAllKeys() {
    return this != DOCKER_STACK;
  }
}
