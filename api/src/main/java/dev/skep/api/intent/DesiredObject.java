package dev.skep.api.intent;

/** An object as declared by one manifest. */
public sealed interface DesiredObject
    permits DesiredCluster,
        DesiredNode,
        DesiredNetwork,
        StandalonePayload,
        DesiredPolicy,
        DesiredNotification,
        DesiredIdentityProvider,
        DesiredGitSource,
        DesiredBackup,
        DesiredIngress,
        DesiredFloatingAddress,
        DesiredStack {
  /** Returns the kind of the manifest. */
  ManifestKind kind();

  /** Returns the name in the manifest. */
  String name();
}
