package dev.skep.cli.platform;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/** The operating system that the CLI runs on. */
public enum ClientPlatform {
  LINUX,
  /** macOS or a BSD. */
  OTHER_UNIX,
  WINDOWS;

  /** Returns the platform of this process. */
  public static ClientPlatform current() {
    String name = System.getProperty("os.name", "");
    if (name.startsWith("Windows")) {
      return WINDOWS;
    }
    return name.equals("Linux") ? LINUX : OTHER_UNIX;
  }

  /**
   * Returns the environment with the variables that the CLI reads under their POSIX names. Windows
   * ignores the case of names, and usually has {@code USERPROFILE} instead of {@code HOME}.
   */
  public Map<String, String> normalize(Map<String, String> environment) {
    if (this != WINDOWS) {
      return environment;
    }
    Map<String, String> normalized = new HashMap<>();
    environment.forEach((name, value) -> {
      String upper = name.toUpperCase(Locale.ROOT);
      boolean known = upper.matches("PATH|HOME|USERPROFILE|NO_COLOR|(SKEP|DOCKER|XDG)_.*");
      normalized.put(known ? upper : name, value);
    });
    String profile = normalized.get("USERPROFILE");
    if (profile != null) {
      normalized.putIfAbsent("HOME", profile);
    }
    return normalized;
  }
}
