package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Maps engine security options to and from Swarm's {@code Privileges} JSON object. Swarm can
 * represent only some of the options, each in one canonical form. The other options and their order
 * exist only in the engine's format.
 */
final class Privileges {
  private static final String NO_NEW_PRIVILEGES = "no-new-privileges";
  private static final String UNCONFINED = "unconfined";
  private static final String SECCOMP = "seccomp";
  private static final String APPARMOR = "apparmor";
  private static final String LABEL = "label";
  private static final String DISABLE = "disable";
  private static final List<String> LABELS = List.of("User", "Role", "Type", "Level");

  private Privileges() {}

  /** Converts the options that Swarm can represent. Returns a JSON null if there are none. */
  static Tree write(List<String> options) {
    JsonObjectBuilder context = new JsonObjectBuilder();
    JsonObjectBuilder seccomp = new JsonObjectBuilder();
    JsonObjectBuilder appArmor = new JsonObjectBuilder();
    boolean noNewPrivileges = false;
    for (String option : options) {
      String[] parts = option.split("[=:]", 2);
      String value = parts.length == 1 ? "true" : parts[1];
      switch (parts[0]) {
        case NO_NEW_PRIVILEGES ->
            noNewPrivileges = value.toLowerCase(Locale.ROOT).matches("1|t|true");
        case SECCOMP -> seccomp(seccomp, value);
        case APPARMOR ->
            appArmor.putIfNotEmpty("Mode", Tree.of(value.equals(UNCONFINED) ? "disabled" : ""));
        case LABEL -> label(context, value);
        default -> {}
      }
    }
    Tree labels = context.build();
    Tree result =
        new JsonObjectBuilder()
            .put("CredentialSpec", Scalar.NULL_VALUE)
            .put("SELinuxContext", labels.isPresent() ? labels : Scalar.NULL_VALUE)
            .putIfNotEmpty("Seccomp", seccomp.build())
            .putIfNotEmpty("AppArmor", appArmor.build())
            .put("NoNewPrivileges", Tree.of(noNewPrivileges))
            .build();
    return read(result).isEmpty() ? Scalar.NULL_VALUE : result;
  }

  private static void seccomp(JsonObjectBuilder object, String profile) {
    if (profile.equals(UNCONFINED)) {
      object.put("Mode", Tree.of(UNCONFINED));
    } else if (profile.startsWith("{")) {
      byte[] bytes = profile.getBytes(StandardCharsets.UTF_8);
      object.put("Mode", Tree.of("custom"));
      object.put("Profile", Tree.of(Base64.getEncoder().encodeToString(bytes)));
    }
  }

  private static void label(JsonObjectBuilder context, String value) {
    if (value.equals(DISABLE)) {
      context.put("Disable", Tree.of(true));
    }
    for (String key : LABELS) {
      String prefix = key.toLowerCase(Locale.ROOT) + ":";
      if (value.startsWith(prefix)) {
        context.put(key, Tree.of(value.substring(prefix.length())));
      }
    }
  }

  /**
   * Converts a {@code Privileges} object to engine security options.
   *
   * @throws IllegalArgumentException if the object contains an unsupported mode
   */
  static List<String> read(Tree privileges) {
    List<String> options = new ArrayList<>();
    Tree context = privileges.at("SELinuxContext");
    if (context.at("Disable").isTrue()) {
      options.add(LABEL + "=" + DISABLE);
    }
    for (String key : LABELS) {
      if (context.at(key).isPresent()) {
        options.add(LABEL + "=" + key.toLowerCase(Locale.ROOT) + ":" + context.at(key).text());
      }
    }
    Tree seccomp = privileges.at("Seccomp");
    switch (seccomp.at("Mode").text()) {
      case "", "default" -> {}
      case UNCONFINED -> options.add(SECCOMP + "=" + UNCONFINED);
      case "custom" -> {
        byte[] profile = Base64.getDecoder().decode(seccomp.at("Profile").text());
        options.add(SECCOMP + "=" + new String(profile, StandardCharsets.UTF_8));
      }
      default -> throw new IllegalArgumentException("has an invalid Seccomp.Mode");
    }
    switch (privileges.at("AppArmor").at("Mode").text()) {
      case "", "default" -> {}
      case "disabled" -> options.add(APPARMOR + "=" + UNCONFINED);
      default -> throw new IllegalArgumentException("has an invalid AppArmor.Mode");
    }
    if (privileges.at("NoNewPrivileges").isTrue()) {
      options.add(NO_NEW_PRIVILEGES + ":true");
    }
    return List.copyOf(options);
  }

  /**
   * Validates a {@code Privileges} object and returns it unchanged.
   *
   * @throws IllegalArgumentException if the object contains an unsupported mode
   */
  static Tree validate(Tree privileges) {
    read(privileges);
    return privileges;
  }

  /**
   * Merges the privileges sent by a Swarm client into the existing options, preserving options that
   * Swarm cannot represent.
   *
   * @param requested the privileges sent by the client; if they specify nothing, as with {@code
   *     docker stack deploy}, the options are unchanged
   */
  static List<String> merge(List<String> options, Tree requested) {
    List<String> desired = read(requested);
    if (!isSpecified(requested) || desired.equals(read(write(options)))) {
      return options;
    }
    Stream<String> others = options.stream().filter(option -> !write(List.of(option)).isPresent());
    return Stream.concat(others, desired.stream()).toList();
  }

  /**
   * Returns whether the client specified any privilege. An explicit default mode counts, because it
   * is a request to reset the setting.
   */
  private static boolean isSpecified(Tree privileges) {
    return privileges.at("SELinuxContext").isPresent()
        || privileges.at("Seccomp").at("Mode").isPresent()
        || privileges.at("AppArmor").at("Mode").isPresent()
        || privileges.at("NoNewPrivileges").isTrue();
  }
}
