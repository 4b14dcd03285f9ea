package dev.skep.server.e2e.chaos;

import java.util.Locale;

/** A kind of writable mount, through which a service of {@link Mounts} writes. */
enum Mount {
  IMAGE("slot", "the image's VOLUME"),
  ANONYMOUS("slot", "the anonymous volume"),
  HOST("host", "the bind mount"),
  NAMED("replicas", "the volume of two replicas"),
  RELATIVE("project", "the relative directory"),
  DISPOSABLE("project", "the disposable path");

  final String service;
  final String label;

  Mount(String service, String label) {
    this.service = Mounts.STACK + "_" + service;
    this.label = label;
  }

  /** Returns the mount whose directory has the given name. */
  static Mount ofDirectory(String name) {
    return valueOf(name.toUpperCase(Locale.ROOT));
  }

  /** Returns the path of the file with the entries in a container. */
  String file() {
    return "/data/" + name().toLowerCase(Locale.ROOT) + "/lines";
  }
}
