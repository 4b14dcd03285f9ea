package dev.skep.cli.command.base;

import picocli.CommandLine.Option;

/** Options that control image resolution and registry authentication. */
public final class ImageOptions {
  /** Values of {@code --resolve-image}, as in {@code docker stack deploy}. */
  enum ResolveMode {
    always,
    changed,
    never
  }

  @Option(
      names = "--resolve-image",
      paramLabel = "WHEN",
      description =
          "Query the registry to resolve image tags to digests: always, changed (new tags only) or"
              + " never (default: always)")
  private ResolveMode resolve = ResolveMode.always;

  @Option(
      names = "--with-registry-auth",
      arity = "0..1",
      fallbackValue = "true",
      paramLabel = "true|false",
      description =
          "Send the registry credentials stored by 'docker login' to the cluster for use by all"
              + " nodes")
  private boolean registryAuth;

  /** Returns whether registry credentials should be sent with the request. */
  public boolean sendsRegistryAuth() {
    return registryAuth;
  }

  /** Returns the resolve mode as the API expects it. */
  public String resolveMode() {
    return resolve.name();
  }
}
