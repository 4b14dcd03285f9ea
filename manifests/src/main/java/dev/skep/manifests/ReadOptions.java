package dev.skep.manifests;

import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import java.util.Set;

/**
 * Options for reading manifests.
 *
 * @param stack the stack name, which prefixes all resources in the stack. For an apply set, this
 *     names the stack formed by the explicitly listed Compose files; if it is empty, the name of
 *     the first file's directory is used.
 * @param directory the absolute base directory for relative paths in the files of a stack. In an
 *     apply set, paths are relative to each file's own directory.
 * @param features whether to reject features that the cluster does not support
 * @param dialect the parsing rules to apply
 * @param profiles the active profiles, whose services run in addition to services without a
 *     profile; {@code *} activates all profiles
 * @param includesManifest whether to produce the resolved manifest that is stored with the stack.
 *     If false, reading is faster and the manifest is empty.
 * @param relativeMounts overrides the top-level {@code x-skep.relative_mounts} unless it is empty
 */
public record ReadOptions(
    String stack,
    String directory,
    FeatureCheck features,
    Dialect dialect,
    Set<String> profiles,
    boolean includesManifest,
    String relativeMounts) {
  public ReadOptions {
    profiles = Set.copyOf(profiles);
  }

  /** Creates options with generation of the resolved manifest enabled. */
  public ReadOptions(
      String stack,
      String directory,
      FeatureCheck features,
      Dialect dialect,
      Set<String> profiles) {
    this(stack, directory, features, dialect, profiles, true, "");
  }

  /** Creates options that use the default dialect and no profiles. */
  public ReadOptions(String stack, String directory, FeatureCheck features) {
    this(stack, directory, features, Dialect.COMPOSE_SPEC, Set.of());
  }

  /**
   * Returns a copy of these options for one stack of an apply set, with the given name and base
   * directory.
   */
  public ReadOptions forStack(String name, String directory) {
    return new ReadOptions(
        name, directory, features, dialect, profiles, includesManifest, relativeMounts);
  }

  /** Returns a copy of these options that skips producing the resolved manifest. */
  public ReadOptions withoutManifest() {
    return new ReadOptions(stack, directory, features, dialect, profiles, false, relativeMounts);
  }

  /** Returns a copy of these options with another value of {@link #relativeMounts}. */
  public ReadOptions withRelativeMounts(String mode) {
    return new ReadOptions(stack, directory, features, dialect, profiles, includesManifest, mode);
  }

  /** Returns options that use the default dialect and reject unsupported features. */
  public static ReadOptions of(String stack, String directory) {
    return new ReadOptions(stack, directory, FeatureCheck.ENABLED);
  }
}
