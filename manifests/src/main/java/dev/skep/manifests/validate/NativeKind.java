package dev.skep.manifests.validate;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The kinds of native skep documents. */
public enum NativeKind {
  CLUSTER("Cluster"),
  NODE("Node"),
  NETWORK("Network"),
  SECRET("Secret"),
  CONFIG("Config"),
  POLICY("Policy"),
  NOTIFICATION("Notification"),
  STACK("Stack");

  /** The {@code apiVersion} of all native skep documents. */
  public static final String API_VERSION = "skep.dev/v1";

  private final String kindName;

  NativeKind(String kindName) {
    this.kindName = kindName;
  }

  /** Returns the name of the kind as it is written in documents. */
  public String kindName() {
    return kindName;
  }

  /** Returns the kind with the given name, or empty if there is none. */
  public static Optional<NativeKind> of(String kindName) {
    return Arrays.stream(values()).filter(kind -> kind.kindName.equals(kindName)).findFirst();
  }

  /** Returns a hint to append to the error message for an unknown kind. */
  public static String suggestion(String kindName) {
    List<String> kindNames = Arrays.stream(values()).map(NativeKind::kindName).toList();
    return switch (kindName) {
      case "Deployment", "DaemonSet", "StatefulSet", "Service", "Pod", "Job", "CronJob" ->
          "; define services in a Stack";
      case "ConfigMap" -> "; use kind Config";
      case "Namespace" -> "; use a Stack to group related resources";
      default -> {
        String hint = Suggestion.forKey(kindName, kindNames);
        yield hint.isEmpty() ? "; valid kinds are " + String.join(", ", kindNames) : hint;
      }
    };
  }
}
