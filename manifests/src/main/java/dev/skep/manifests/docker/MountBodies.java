package dev.skep.manifests.docker;

import dev.skep.api.model.Volume;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.TmpfsSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Builds the mounts of a service's containers. */
record MountBodies(Namespace namespace, Fields volumes, Dialect dialect) {
  private static final int MAX_MODE = 4095;
  private static final List<String> OPTION_SECTIONS = List.of("bind", "volume", "tmpfs", "cluster");

  List<Mapping> mounts(Fields service) {
    List<Mapping> mounts = new ArrayList<>();
    for (Fields mount : service.mappings("volumes")) {
      mounts.add(mount(mount));
    }
    if (dialect.appliesAllKeys()) {
      service.items("tmpfs").forEach(text -> mounts.add(tmpfs(service, (Scalar) text)));
    }
    return mounts;
  }

  private Mapping mount(Fields mount) {
    String type = mount.text("type");
    return switch (type) {
      case "", "volume" -> volume(mount);
      case "bind" -> bind(mount, List.of("bind"));
      case "npipe" -> bind(mount, List.of("bind", "cluster"));
      case "tmpfs" -> tmpfs(mount);
      case "cluster" -> cluster(mount);
      default -> {
        mount.reject("type", "mount type must be one of volume, bind, tmpfs, npipe, cluster");
        yield base(mount, mount.text("source")).build();
      }
    };
  }

  private static BodyBuilder base(Fields mount, String source) {
    BodyBuilder body = BodyBuilder.at(mount.position()).text("Type", mount, "type");
    // An empty type means a volume in a Compose file, but a bind mount in the Docker API.
    return (mount.text("type").isEmpty() ? body.setText("Type", "volume") : body)
        .text("Source", source)
        .text("Target", mount.text("target"))
        .flag("ReadOnly", mount.isSet("read_only"))
        .text("Consistency", mount.text("consistency"));
  }

  private Mapping volume(Fields mount) {
    rejectOtherOptions(mount, List.of("volume"));
    String source = mount.text("source");
    if (source.isEmpty()) {
      return dialect.appliesAllKeys()
          ? base(mount, "").set("VolumeOptions", volumeOptions(mount)).build()
          : base(mount, "").build();
    }
    Optional<Fields> declared = declared(mount, source);
    Fields volume = declared.orElse(volumes.within(source));
    BodyBuilder options = volumeOptions(mount);
    Map<String, String> labels = new TreeMap<>();
    if (!volume.isSet("external")) {
      labels.putAll(namespace.withNamespaceLabel(volume.pairs("labels")));
    }
    if (dialect.appliesAllKeys() && !volume.within("x-skep").flag("pin").orElse(true)) {
      labels.put(Volume.PIN_LABEL, "false");
    }
    if (!labels.isEmpty()) {
      options.stringMap("Labels", labels);
    }
    if (!volume.isSet("external")) {
      driver(volume, options);
    }
    return base(mount, namespace.nameOf(source, volume)).set("VolumeOptions", options).build();
  }

  private static BodyBuilder volumeOptions(Fields mount) {
    return BodyBuilder.at(mount.position())
        .flag("NoCopy", mount.within("volume").isSet("nocopy"))
        .text("Subpath", mount.within("volume"), "subpath");
  }

  private static void driver(Fields volume, BodyBuilder options) {
    if (!volume.text("driver").isEmpty() || volume.inner("driver_opts").isPresent()) {
      options.set(
          "DriverConfig",
          BodyBuilder.at(volume.position())
              .text("Name", volume.text("driver"))
              .stringMap("Options", volume.pairs("driver_opts")));
    }
  }

  private static Mapping bind(Fields mount, List<String> allowed) {
    rejectOtherOptions(mount, allowed);
    if (mount.text("source").isEmpty()) {
      mount.reject("source", "a mount of type " + mount.text("type") + " requires a 'source'");
    }
    return base(mount, mount.text("source"))
        .section(
            "BindOptions",
            mount.inner("bind"),
            (body, bind) -> body.text("Propagation", bind.text("propagation")))
        .build();
  }

  private Mapping tmpfs(Fields mount) {
    rejectOtherOptions(mount, List.of("tmpfs"));
    if (!mount.text("source").isEmpty()) {
      mount.reject("source", "a mount of type tmpfs cannot have a 'source'; remove it");
    }
    return base(mount, "")
        .section(
            "TmpfsOptions",
            mount.inner("tmpfs"),
            (body, tmpfs) ->
                body.number("SizeBytes", tmpfs, "size")
                    .number(
                        "Mode", dialect.appliesAllKeys() ? tmpfs.count("mode", MAX_MODE, 0) : 0))
        .build();
  }

  /**
   * Converts an entry of the service's {@code tmpfs} key, such as {@code /run} or {@code
   * /run:size=64m,mode=1777}.
   */
  private static Mapping tmpfs(Fields service, Scalar text) {
    Position at = text.position();
    BodyBuilder mount = BodyBuilder.at(at).setText("Type", "tmpfs");
    BodyBuilder options = BodyBuilder.at(at);
    try {
      TmpfsSpec spec = TmpfsSpec.parse(text.text());
      mount.text("Target", spec.target()).flag("ReadOnly", spec.readOnly());
      options
          .number("SizeBytes", spec.sizeBytes())
          .number("Mode", spec.mode())
          .items("Options", spec.options().stream().map(option -> option(at, option)).toList());
    } catch (InvalidValueException e) {
      service.problems().error(at, e.problem());
    }
    return mount.set("TmpfsOptions", options).build();
  }

  /** Converts a tmpfs option to the Engine API format: a list of the name and an optional value. */
  private static Tree option(Position at, String option) {
    return Sequence.ofStrings(at, List.of(option.split("=", 2)));
  }

  private Mapping cluster(Fields mount) {
    rejectOtherOptions(mount, List.of("cluster"));
    String source = mount.text("source");
    if (source.isEmpty()) {
      mount.reject("source", "a mount of type cluster requires the volume name in 'source'");
    }
    boolean group = source.startsWith("group:");
    String name =
        group
            ? source
            : namespace.nameOf(source, declared(mount, source).orElse(volumes.within(source)));
    return base(mount, name).set("ClusterOptions", BodyBuilder.at(mount.position())).build();
  }

  private Optional<Fields> declared(Fields mount, String source) {
    Optional<Fields> volume = volumes.inner(source);
    if (volume.isEmpty()) {
      mount.reject(
          "source", UndeclaredNameErrors.volume(source, volumes.mapping().entries().keySet()));
    }
    return volume;
  }

  private static void rejectOtherOptions(Fields mount, List<String> allowed) {
    for (String options : OPTION_SECTIONS) {
      if (!allowed.contains(options) && mount.inner(options).isPresent()) {
        mount.reject(
            options,
            "'" + options + "' options cannot be used with a mount of type " + mount.text("type"));
      }
    }
  }
}
