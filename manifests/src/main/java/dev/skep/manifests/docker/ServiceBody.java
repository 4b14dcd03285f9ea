package dev.skep.manifests.docker;

import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.values.InvalidValueException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Builds the body of a service create request from a service in a Compose file. */
record ServiceBody(
    Namespace namespace,
    NetworkBodies networks,
    MountBodies mounts,
    PayloadBodies secrets,
    PayloadBodies configs,
    Dialect dialect) {
  Mapping build(String name, Fields service) {
    Position at = service.position();
    DeployBody deploy = new DeployBody(service, dialect);
    Map<String, String> labels =
        namespace.withNamespaceLabel(service.within("deploy").pairs("labels"));
    labels.put(Namespace.IMAGE_LABEL, service.text("image"));
    Mapping task =
        BodyBuilder.at(at)
            .set("ContainerSpec", container(name, service))
            .setIfPresent("LogDriver", service.inner("logging").map(ServiceBody::logDriver))
            .items("Networks", networks.attachments(name, service))
            .set("Placement", deploy.placement())
            .set("Resources", deploy.resources())
            .setIfPresent("RestartPolicy", deploy.restart())
            .setNumber("ForceUpdate", 0)
            .build();
    return BodyBuilder.at(at)
        .setText("Name", namespace.serviceName(name, dialect))
        .setStringMap("Labels", labels)
        .set("TaskTemplate", task)
        .set("Mode", deploy.mode())
        .setIfPresent("UpdateConfig", deploy.policy("update_config"))
        .setIfPresent("RollbackConfig", deploy.policy("rollback_config"))
        .set("EndpointSpec", deploy.endpoint())
        .build();
  }

  private Mapping container(String name, Fields service) {
    Position at = service.position();
    Capabilities capabilities =
        Capabilities.of(service.texts("cap_add"), service.texts("cap_drop"));
    return BodyBuilder.at(at)
        .text("Image", image(name, service))
        .setStringMap("Labels", namespace.withNamespaceLabel(service.pairs("labels")))
        .strings("Command", service.texts("entrypoint"))
        .strings("Args", service.texts("command"))
        .text("Hostname", service.text("hostname"))
        .strings("Env", environment(service))
        .text("Dir", service.text("working_dir"))
        .text("User", service.text("user"))
        .strings("Groups", dialect.appliesAllKeys() ? service.texts("group_add") : List.of())
        .set("Privileges", privileges(service))
        .setIfPresent(
            "Init", service.flag("init").map(init -> Scalar.bool(service.at("init"), init)))
        .text("StopSignal", service.text("stop_signal"))
        .flag("TTY", service.isSet("tty"))
        .flag("OpenStdin", service.isSet("stdin_open"))
        .flag("ReadOnly", service.isSet("read_only"))
        .items("Mounts", mounts.mounts(service))
        .durationIfPresent("StopGracePeriod", service, "stop_grace_period")
        .setIfPresent("Healthcheck", service.inner("healthcheck").map(ServiceBody::healthCheck))
        .strings("Hosts", hosts(service))
        .setIfPresent("DNSConfig", dnsConfig(service))
        .items("Secrets", secrets.references(service, List.of()))
        .items("Configs", configs.references(service, credentialConfig(service)))
        .text("Isolation", service.text("isolation"))
        .stringMap("Sysctls", service.pairs("sysctls"))
        .strings("CapabilityAdd", capabilities.add())
        .strings("CapabilityDrop", capabilities.drop())
        .items("Ulimits", limits(service.within("ulimits")))
        .build();
  }

  private String image(String name, Fields service) {
    String image = service.text("image");
    if (image.isEmpty()
        && dialect.appliesAllKeys()
        && service.mapping().at("provider").isPresent()) {
      // Such a service needs no image, and the provider is reported as unsupported later.
      return image;
    }
    if (image.isEmpty() && dialect.appliesAllKeys() && service.mapping().at("build").isPresent()) {
      return PushedImage.NOT_BUILT;
    }
    try {
      if (image.isEmpty()) {
        throw new InvalidValueException(
            "service '"
                + name
                + "' has no image"
                + (service.mapping().get("build").isPresent()
                    ? "; stacks cannot build images, so build and push the image, then specify it"
                        + " in 'image'"
                    : "; specify one in 'image'"));
      }
      return ImageName.parse(image);
    } catch (InvalidValueException | IllegalArgumentException e) {
      service.reject("image", String.valueOf(e.getMessage()));
      return image;
    }
  }

  private static List<String> environment(Fields service) {
    return service.mapping().at("environment").fields().entrySet().stream()
        .map(each -> each.getKey() + (each.getValue().isNull() ? "" : "=" + each.getValue().text()))
        .sorted()
        .toList();
  }

  private Mapping privileges(Fields service) {
    Position at = service.position();
    Fields spec = service.within("credential_spec");
    List<String> presentKeys =
        List.of("config", "file", "registry").stream()
            .filter(key -> !spec.text(key).isEmpty())
            .toList();
    if (presentKeys.size() > 1) {
      spec.reject(
          presentKeys.get(1),
          "a credential spec can have only one of "
              + String.join(", ", presentKeys)
              + "; remove the others");
    }
    BodyBuilder body = BodyBuilder.at(at);
    if (presentKeys.isEmpty()) {
      body.setNull("CredentialSpec");
    } else {
      body.set(
          "CredentialSpec",
          BodyBuilder.at(spec.position())
              .setText("Config", credentialConfigId(spec))
              .setText("File", spec.text("file"))
              .setText("Registry", spec.text("registry")));
    }
    return body.setNull("SELinuxContext").setFlag("NoNewPrivileges", false).build();
  }

  /**
   * Returns the ID of the credential spec's config. The Docker CLI finds the config only by its
   * default name, not by a custom {@code name}.
   */
  private String credentialConfigId(Fields spec) {
    String key = spec.text("config");
    if (key.isEmpty()) {
      return "";
    }
    Optional<String> name = configs.nameOf(spec, "config");
    boolean found =
        name.isEmpty() || name.get().equals(key) || name.get().equals(namespace.scope(key));
    if (!found) {
      spec.reject(
          "config",
          "a config with a custom 'name' cannot be used as a credential spec; remove its 'name'");
    }
    return name.map(configs::placeholderId).orElse("");
  }

  private List<Mapping> credentialConfig(Fields service) {
    Fields spec = service.within("credential_spec");
    if (spec.text("config").isEmpty()) {
      return List.of();
    }
    return configs
        .nameOf(spec, "config")
        .map(name ->
            List.of(
                configs
                    .referenceTo(spec, name)
                    .set("Runtime", Mapping.empty(spec.position()))
                    .build()))
        .orElse(List.of());
  }

  private static Mapping logDriver(Fields logging) {
    return BodyBuilder.at(logging.position())
        .text("Name", logging.text("driver"))
        .stringMap("Options", logging.pairs("options"))
        .build();
  }

  private static Mapping healthCheck(Fields check) {
    Position at = check.position();
    List<String> test = check.texts("test");
    if (check.isSet("disable")) {
      if (!test.isEmpty()) {
        check.reject(
            "disable",
            "'disable' and 'test' are mutually exclusive in a health check; remove one of them");
      }
      return BodyBuilder.at(at).strings("Test", List.of("NONE")).build();
    }
    return BodyBuilder.at(at)
        .strings("Test", test)
        .duration("Interval", check, "interval")
        .duration("Timeout", check, "timeout")
        .duration("StartPeriod", check, "start_period")
        .duration("StartInterval", check, "start_interval")
        .number("Retries", check, "retries")
        .build();
  }

  private Optional<Mapping> dnsConfig(Fields service) {
    List<String> servers = service.texts("dns");
    List<String> search = service.texts("dns_search");
    List<String> options = dialect.appliesAllKeys() ? service.texts("dns_opt") : List.of();
    return servers.isEmpty() && search.isEmpty() && options.isEmpty()
        ? Optional.empty()
        : Optional.of(
            BodyBuilder.at(service.position())
                .strings("Nameservers", servers)
                .strings("Search", search)
                .strings("Options", options)
                .build());
  }

  private static List<String> hosts(Fields service) {
    List<String> hosts = new ArrayList<>();
    for (String host : service.texts("extra_hosts")) {
      int colon = host.indexOf(':');
      if (colon >= 0) {
        hosts.add(host.substring(colon + 1) + " " + host.substring(0, colon));
      }
    }
    return hosts;
  }

  private static List<Mapping> limits(Fields ulimits) {
    List<Mapping> result = new ArrayList<>();
    new TreeMap<>(ulimits.mapping().fields())
        .forEach((name, value) -> {
          BodyBuilder body = BodyBuilder.at(value.position()).setText("Name", name);
          Tree zero = Scalar.integer(value.position(), 0);
          if (value instanceof Mapping softAndHard) {
            body.set("Hard", softAndHard.get("hard").orElse(zero));
            body.set("Soft", softAndHard.get("soft").orElse(zero));
          } else {
            body.set("Hard", value).set("Soft", value);
          }
          result.add(body.build());
        });
    return result;
  }
}
