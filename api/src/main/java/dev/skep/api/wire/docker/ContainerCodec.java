package dev.skep.api.wire.docker;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Dns;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ContainerSpec.Ulimit;
import dev.skep.api.model.ContainerSpecBuilder;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Maps a container spec to and from Swarm's {@code ContainerSpec} JSON object. */
final class ContainerCodec {
  private static final int MAX_MODE = 07777;
  private static final int UNLIMITED = -1;
  private static final HealthCheck DEFAULT_HEALTH_CHECK =
      new HealthCheck(List.of(), null, null, null, null, 0);

  /** As in Swarm, a mount without a type is a bind mount. */
  private static final Mount DEFAULT_MOUNT = Mount.of(Mount.Type.BIND, "", "", false);

  private static final FileReference DEFAULT_FILE =
      new FileReference("", null, "", "", "", "", 0, "");

  private ContainerCodec() {}

  static ContainerSpec container(FieldCodec codec, ContainerSpec value) {
    ContainerSpecBuilder container =
        ContainerSpec.of(codec.always().text("Image", value.image()))
            .labels(codec.stringMap("Labels", value.labels()))
            .command(codec.strings("Command", value.command()))
            .args(codec.strings("Args", value.args()))
            .hostname(codec.text("Hostname", value.hostname()))
            .env(codec.strings("Env", value.env()))
            .workingDir(codec.text("Dir", value.workingDir()))
            .user(codec.text("User", value.user()))
            .groups(codec.strings("Groups", value.groups()));
    Tree privileges = privileges(codec, value.engine());
    container
        .init(codec.optionalBool("Init", value.init()))
        .stopSignal(codec.text("StopSignal", value.stopSignal()))
        .tty(codec.bool("TTY", value.tty()))
        .openStdin(codec.bool("OpenStdin", value.openStdin()))
        .readOnly(codec.bool("ReadOnly", value.readOnly()))
        .mounts(codec.list("Mounts", value.mounts(), DEFAULT_MOUNT, ContainerCodec::mount))
        .stopGracePeriod(codec.optionalNanos("StopGracePeriod", value.stopGracePeriod()))
        .healthCheck(
            codec.optional(
                "Healthcheck",
                value.healthCheck(),
                DEFAULT_HEALTH_CHECK,
                ContainerCodec::healthCheck))
        .extraHosts(codec.strings("Hosts", value.extraHosts()))
        .dns(dns(codec.always().within("DNSConfig"), value.dns()))
        .secrets(files(codec, "Secret", value.secrets()))
        .configs(files(codec, "Config", value.configs()));
    // Other isolation modes exist only on Windows.
    codec.always().text("Isolation", "default");
    return container
        .sysctls(codec.stringMap("Sysctls", value.sysctls()))
        .capabilitiesAdd(codec.strings("CapabilityAdd", value.capabilitiesAdd()))
        .capabilitiesDrop(codec.strings("CapabilityDrop", value.capabilitiesDrop()))
        .ulimits(
            codec.list("Ulimits", value.ulimits(), new Ulimit("", 0, 0), ContainerCodec::ulimit))
        .engine(engine(codec, value.engine(), privileges))
        .readiness(
            codec
                .value(
                    "Readiness",
                    Optional.ofNullable(value.readiness()),
                    check -> check.map(RecordMapper::writeSparse).orElse(Scalar.NULL_VALUE),
                    tree -> Optional.of(RecordMapper.read(tree, ReadinessCheck.class)))
                .orElse(null))
        .postStart(hooks(codec, "PostStart", value.postStart()))
        .preStop(hooks(codec, "PreStop", value.preStop()))
        .data(value.data())
        .build();
  }

  private static List<LifecycleHook> hooks(
      FieldCodec codec, String key, List<LifecycleHook> value) {
    return codec.value(
        key,
        value,
        all -> Tree.of(all.stream().map(RecordMapper::writeSparse).toList()),
        list -> RecordMapper.readAll(list, LifecycleHook.class));
  }

  private static Tree privileges(FieldCodec codec, EngineOptions value) {
    return codec.value(
        "Privileges", Privileges.write(value.securityOptions()), all -> all, Privileges::validate);
  }

  /** Maps the engine options. Only a few of them have a Swarm equivalent. */
  private static EngineOptions engine(FieldCodec codec, EngineOptions value, Tree privileges) {
    int score = value.tuning().oomScoreAdj();
    int oomScoreAdj =
        (int) codec.number("OomScoreAdj", score, Integer.MIN_VALUE, Integer.MAX_VALUE);
    EngineOptions extension =
        codec.extension("Engine", value.withOomScoreAdj(0), EngineOptions.none());
    return extension
        .withOomScoreAdj(oomScoreAdj)
        .withSecurityOptions(Privileges.merge(extension.securityOptions(), privileges));
  }

  private static Mount mount(FieldCodec codec, Mount value) {
    return new Mount(
        codec.always().enumValue("Type", value.type()),
        codec.text("Source", value.source()),
        codec.always().text("Target", value.target()),
        codec.bool("ReadOnly", value.readOnly()),
        codec.text("Consistency", value.consistency()),
        codec.within("BindOptions").text("Propagation", value.propagation()),
        codec.within("VolumeOptions").bool("NoCopy", value.noCopy()),
        codec.within("VolumeOptions").text("Subpath", value.subpath()),
        codec.within("VolumeOptions").stringMap("Labels", value.volumeLabels()),
        codec.within("VolumeOptions").within("DriverConfig").text("Name", value.volumeDriver()),
        codec
            .within("VolumeOptions")
            .within("DriverConfig")
            .stringMap("Options", value.volumeOptions()),
        codec.within("TmpfsOptions").count("SizeBytes", value.tmpfsSizeBytes()),
        codec.within("TmpfsOptions").count("Mode", value.tmpfsMode()),
        codec
            .within("TmpfsOptions")
            .value(
                "Options",
                value.tmpfsOptions(),
                options -> Tree.of(options.stream().map(ContainerCodec::encodeOption).toList()),
                list -> list.items().stream().map(ContainerCodec::decodeOption).toList()));
  }

  /** Converts a tmpfs option to a list that contains its name and, if present, its value. */
  private static Tree encodeOption(String option) {
    return Tree.of(Stream.of(option.split("=", 2)).map(Tree::of).toList());
  }

  private static String decodeOption(Tree option) {
    return option.items().stream().map(Tree::text).collect(Collectors.joining("="));
  }

  private static HealthCheck healthCheck(FieldCodec codec, HealthCheck value) {
    return new HealthCheck(
        codec.strings("Test", value.test()),
        codec.optionalNanos("Interval", value.interval()),
        codec.optionalNanos("Timeout", value.timeout()),
        codec.optionalNanos("StartPeriod", value.startPeriod()),
        codec.optionalNanos("StartInterval", value.startInterval()),
        codec.count("Retries", value.retries()));
  }

  private static Ulimit ulimit(FieldCodec codec, Ulimit value) {
    FieldCodec required = codec.always();
    String name = required.text("Name", value.name());
    long hard = required.number("Hard", value.hard(), UNLIMITED, Long.MAX_VALUE);
    return new Ulimit(name, required.number("Soft", value.soft(), UNLIMITED, Long.MAX_VALUE), hard);
  }

  private static Dns dns(FieldCodec codec, Dns value) {
    return new Dns(
        codec.strings("Nameservers", value.nameservers()),
        codec.strings("Search", value.search()),
        codec.strings("Options", value.options()));
  }

  /**
   * Maps secret or config references. References without a target are dropped, because Swarm also
   * allows configs that are not mounted as files.
   */
  private static List<FileReference> files(
      FieldCodec codec, String kind, List<FileReference> value) {
    return codec
        .list(kind + "s", value, DEFAULT_FILE, (item, file) -> file(item, kind, file))
        .stream()
        .filter(file -> !file.target().isEmpty())
        .toList();
  }

  /**
   * Maps one file reference. The digest identifies the version and is a skep extension, because
   * Swarm's secrets and configs are not versioned.
   */
  private static FileReference file(FieldCodec codec, String kind, FileReference value) {
    FieldCodec file = codec.within("File").always();
    String target = file.text("Name", value.target());
    String uid = file.text("UID", value.uid());
    String gid = file.text("GID", value.gid());
    int mode = (int) file.number("Mode", value.mode(), 0, MAX_MODE);
    Id object = value.object();
    String id = codec.always().text(kind + "ID", object == null ? "" : object.toString());
    return new FileReference(
        codec.always().text(kind + "Name", value.name()),
        // If the ID is invalid, the object is looked up by name.
        Id.tryParse(id).orElse(null),
        codec.text("Digest", value.digest()),
        target,
        uid,
        gid,
        mode,
        codec.text("TemplateDriver", value.templateDriver()),
        codec.bool("Archive", value.archive()),
        codec.text("FillsVolume", value.fillsVolume()));
  }
}
