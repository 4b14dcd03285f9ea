package dev.skep.manifests.support;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Volume;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.TestManifests;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SupportCheckTest {
  private static final String DECLARATIONS =
      "networks: {n: {}, host: {external: true, name: host}}\n"
          + "volumes: {vv: {}}\nconfigs: {c: {external: true}}\n";

  private static String service(String line) {
    return "services:\n  a:\n    image: x\n    " + line + "\n  b: {image: x}\n" + DECLARATIONS;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "volumes: [{type: cluster, source: vv, target: /a}] | 4:22 volumes of type cluster",
        "credential_spec: {file: x} | 4:5 'credential_spec' applies only to Windows",
        "isolation: hyperv | 4:5 'isolation' applies only to Windows",
        "networks: {n: {driver_opts: {a: b}}} | 4:20 driver options",
      })
  void rejectsServiceSettingThatRequiresUnsupportedFeature(String line, String problem) {
    assertThat(
            TestManifests.errors(TestManifests.readWithAvailableFeatures(service(line))).getFirst())
        .contains(problem);
    assertThat(TestManifests.errors(TestManifests.read(service(line)))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "secrets: {t: {driver: vault}} | secret drivers are not supported yet",
        "networks: {t: {ipam: {driver: x}}} | IPAM drivers are not supported yet",
        "volumes: {t: {x-cluster-spec: {}}} | cluster volumes are not supported" + " yet",
      })
  void rejectsDeclarationThatRequiresUnsupportedFeature(String text, String problem) {
    assertThat(TestManifests.errors(TestManifests.readWithAvailableFeatures(text)))
        .singleElement()
        .asString()
        .contains(problem);
    assertThat(TestManifests.errors(TestManifests.read(text))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "networks: [host]",
        "networks: [n, default]",
        "ports: [\"8080:80\"]",
        "ports: [{target: 80, published: 8080, mode: host}]",
        "deploy: {endpoint_mode: dnsrr}",
        "isolation: default",
        "logging: {driver: sumologic}",
        "logging: {driver: \"fluentbit:latest\"}",
        "deploy: {mode: global, update_config: {parallelism: 2}}",
        "deploy: {mode: replicated-job, replicas: 3}",
        "deploy: {mode: global-job}",
        "hostname: \"web-{{.Task.Slot}}\"",
        "configs: [c]"
      })
  void acceptsSupportedSettings(String line) {
    assertThat(TestManifests.errors(TestManifests.readWithAvailableFeatures(service(line))))
        .isEmpty();
  }

  @Test
  void addsDefaultNetworkToStack() {
    ReadResult result = TestManifests.read("services:\n  a: {image: x}\n");
    assertThat(result.problems()).isEmpty();
    assertThat(TestManifests.stack(result).networks()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "mac_address: 02:00:00:00:00:01 | 4:5 'mac_address'",
        "external_links: [b] | 4:5 'external_links'",
        "attach: false | 4:5 'attach' of 'a' is ignored",
        "volumes: [\"/x:/d:rox\"] | 4:15 mount option 'rox' is ignored; did you mean 'ro'?",
        "volumes: [\"vv:/d:ro,z\"] | 4:15 mount option 'z' is ignored",
        "ports: [{target: 80, mode: host, name: admin-port}] | 4:38 'name' of 'a' is ignored",
        "deploy: {placement: {constraints: [node.lables.a == b]}} | 4:40 unknown node attribute"
            + " 'node.lables.a'",
        "deploy: {placement: {constraints: [node.role == mnager]}} | 4:40 node.role must be",
        "deploy: {placement: {preferences: [{spread: zone}]}} | 4:49 'zone' has no effect",
        "deploy: {mode: global-job, rollback_config: {order: start-first}} | 4:32 'rollback_config'"
            + " has no effect on a job",
        "logging: {driver: local, options: {max-file: \"1\"}} | 4:39 the local log driver"
            + " compresses",
        "networks: {n: {ipv6_address: '2001:db8::5'}} | 4:20 'ipv6_address' of 'n' is ignored",
      })
  void warnsAboutIgnoredOrIneffectiveSettings(String line, String warning) {
    ReadResult result = TestManifests.read(service(line));
    assertThat(TestManifests.errors(result)).isEmpty();
    assertThat(TestManifests.warnings(result).stream().filter(text -> text.startsWith("4:")))
        .singleElement()
        .asString()
        .startsWith(warning);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "logging: {driver: json-file, options: {max-size: 1.5GB, max-file: 3, compress: \"true\"}}",
        "logging: {driver: json-file, options: {labels-regex: a, env: b, tag: c, mode: non-blocking}}",
        "logging: {driver: local, options: {max-size: 10m, cache-disabled: \"true\"}}",
        "logging: {driver: syslog, options: {syslog-address: \"tcp+tls://h:1\", syslog-facility: 3}}",
        "logging: {driver: fluentd, options: {fluentd-async: \"true\"}}",
        "logging: {driver: none, options: {what: ever}}",
        "logging: {options: {max-size: 10m}}",
        "sysctls: [net.ipv4.ip_forward=1, kernel.shmmax=1, fs.mqueue.msg_max=1]",
        "runtime: kata\n    sysctls: {vm.max_map_count: 1}",
        "user: \"www-data:1000\"",
        "configs: [{source: c, uid: \"33\", gid: \"65534\"}]",
        "security_opt: [\"no-new-privileges\", \"label=type:x\", \"seccomp:{\\\"a\\\": \\\"b=c\\\"}\", \"apparmor:unconfined\"]",
        "device_cgroup_rules: [\"c 1:* rwm\"]",
        "hostname: \"{{.Service.Name}}-{{.Task.Slot}}\"",
        "environment: {A: \"{{ .Node.Hostname }} {{index .Service.Labels \\\"x\\\"}}\"}",
        "labels: {x: \"{{.Any.Thing}}\"}",
        "volumes: [{type: volume, source: vv, target: \"{{index .Service.Labels \\\"x\\\"}}\"}]\n    deploy: {labels: {x: /data}}",
        "deploy: {labels: {x: y}}\n    hostname: \"{{.Service.Labels.x}}\"",
      })
  void acceptsOptionsThatEngineAccepts(String line) {
    assertThat(TestManifests.errors(TestManifests.read(service(line)))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "volumes: [\"v:/data\"] | 4:15 the container path 'v:/data' must start with '/'; a single"
            + " letter",
        "volumes: [\"vv:data\"] | 4:15 the container path 'data' must start with '/'",
        "volumes: [\"vv:/d\", \"/x:/d\"] | 4:24 duplicate mount point /d, on line 4",
        "deploy: {endpoint_mode: dnsrr}\\n    ports: [80] | 4:29 endpoint_mode"
            + " dnsrr requires all ports",
        "deploy: {resources: {limits: {cpus: \"0.001\"}}} | 4:41 'cpus' must be at least 0.01",
        "deploy: {resources: {limits: {memory: 5m}}} | 4:43 'memory' must be at least 6m",
        "deploy: {resources: {reservations: {memory: 1m}}} | 4:49 'memory' must be at least 4m",
        "deploy: {restart_policy: {delay: -1s}} | 4:38 'delay' must not be negative",
        "healthcheck: {test: a, interval: 1us} | 4:38 'interval' must be at least 1ms",
        "ports: [\"80:80\", \"80:81\"] | 4:22 port 80/tcp is already published, on line 4",
        "ports: [\"90:80\", \"80:81\", \"90:82\"] | 4:31 port 90/tcp is already published, on line"
            + " 4",
        "ports: [{target: 80, published: \"90\"}, {target: 82, published: \"90\"}, {target: 80,"
            + " published: \"81\"}] | 4:68 port 90/tcp is already published, on line 4",
        "cap_add: [SYS_ADMIN, NET_ADMN] | 4:26 'NET_ADMN' is not a valid capability",
        "tmpfs: [/run, \"/run:size=1m\"] | 4:19 duplicate mount point /run, on line 4",
        "configs: [{source: c}, {source: c, mode: 0400}] | 4:37 duplicate config target",
        "configs: [{source: c, target: t}, {source: c, target: t, mode: 0400}] | 4:59 duplicate config target",
        "deploy: {placement: {constraints: [nonsense]}} | 4:40 invalid constraint 'nonsense': use",
        "deploy: {placement: {constraints: [\"a == b\"]}} | 4:40 invalid constraint key 'a'",
        "deploy: {placement: {constraints: [node.role ==]}} | 4:40 the constraint 'node.role ==' has",
        "deploy: {placement: {constraints: [node.id == a#b]}} | 4:40 constraint value 'a#b'",
        "deploy: {mode: global-job, update_config: {parallelism: 2}} | 4:47 'update_config' is not"
            + " supported for jobs",
        "deploy: {mode: replicated-job, update_config: {}} | 4:51 'update_config' is not supported"
            + " for jobs",
        "deploy: {replicas: 1000001} | 4:24 1000001 replicas exceed the limit of 1000000",
        "cap_add: [NET_ADMN] | 4:15 'NET_ADMN' is not a valid capability; did you mean"
            + " 'NET_ADMIN'?",
        "ulimits: {nofiles: 5} | 4:15 'nofiles' is not a valid ulimit; did you mean 'nofile'?",
        "ulimits: {nofile: {soft: 5, hard: 4}} | 4:30 the soft limit must not exceed",
        "dns: [nameserver] | 4:11 'nameserver' is not a valid IP address",
        "extra_hosts: [\"a:b\"] | 4:19 'b' is not a valid IP address; use a value such as"
            + " name:10.0.0.1",
        "stop_grace_period: -3s | 4:24 'stop_grace_period' must not be negative",
        "stop_signal: SIGTREM | 4:18 invalid signal 'SIGTREM'",
        "healthcheck: {test: [curl, x]} | 4:26 a health check test in list form must start with"
            + " CMD",
        "healthcheck: {test: [CMD]} | 4:26 the health check test is missing a command after CMD",
        "networks: [nn] | 4:16 network 'nn' is not declared; add it to the top-level 'networks'"
            + " section; did you mean 'n'?",
        "deploy: {update_config: {max_failure_ratio: 2}} | 4:49 'max_failure_ratio' must be between"
            + " 0 and 1",
        "configs: [{source: c, uid: www-data}] | 4:32 invalid file owner 'www-data': use a numeric"
            + " ID, because names can be resolved only inside the image; run 'id www-data' in the"
            + " image to find the ID",
        "configs: [{source: c, gid: \"-1\"}] | 4:32 invalid file owner '-1': use a numeric ID",
        "user: \"-1\" | 4:11 invalid user or group ID -1",
        "user: \"0:4294967295\" | 4:11 invalid user or group ID 4294967295",
        "working_dir: app | 4:18 the working directory 'app' must start with '/'",
        "hostname: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa | 4:15 the hostname",
        "logging: {driver: json-file, options: {max_size: 10m}} | 4:44 log driver json-file has no"
            + " option 'max_size'; did you mean 'max-size'?",
        "logging: {options: {max_size: 10m}} | 4:25 log drivers have no option 'max_size'; did you mean 'max-size'?",
        "logging: {driver: local, options: {tag: x}} | 4:40 log driver local has no option 'tag';"
            + " supported options: mode,",
        "logging: {driver: json-file, options: {max-size: 10x}} | 4:44 log option 'max-size' must"
            + " be a size such as 10m, not '10x'",
        "logging: {driver: jsonfile} | 4:23 unknown log driver 'jsonfile'; did you mean"
            + " 'json-file'?",
        "sysctls: {vm.max_map_count: 262144} | 4:15 'vm.max_map_count' is a host-wide sysctl",
        "sysctls: {net.core.somaxconn: 1}\\n    network_mode: host | 4:15 'net.core.somaxconn' cannot be set by a container that shares the host's network",
        "security_opt: [no-new-privilege] | 4:20 'no-new-privilege' is not a valid security option",
        "device_cgroup_rules: [\"c 1:3\"] | 4:27 'c 1:3' is not a valid device cgroup rule",
        "volumes: [{type: bind, source: /x, target: /d, bind: {propagation: rshard}}] | 4:72"
            + " invalid bind propagation 'rshard'",
        "cpu_quota: 500 | 4:16 'cpu_quota' must be at least 1000",
        "cpu_quota: 50000\\n    cpus: 1 | 4:16 a CPU limit cannot be combined"
            + " with 'cpu_quota'",
        "environment: {A: \"{{.Task.Slto}}\"} | 4:22 the placeholder {{.Task.Slto}} is not"
            + " supported; supported placeholders are .Node.Hostname",
        "hostname: \"{{.Service.Labels.x}}\" | 4:15 the placeholder {{.Service.Labels.x}} refers to"
            + " a label that",
        "volumes: [\"/x/{{.Task.Slot:/d\"] | 4:15 a \"{{\" has no closing \"}}\"",
      })
  void rejectsSettingsThatManagerWouldReject(String line, String problem) {
    assertThat(TestManifests.errors(TestManifests.read(service(line.translateEscapes()))))
        .singleElement()
        .asString()
        .startsWith(problem);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "mtu: 1400 | 2:30 the overlay driver has no option 'mtu'",
        "com.docker.network.driver.mtu: x | 2:30 option com.docker.network.driver.mtu must be a",
      })
  void rejectsUnsupportedOverlayOption(String option, String problem) {
    String services = "services: {a: {image: x, networks: [n]}}\n";
    assertThat(
            TestManifests.errors(
                TestManifests.read(services + "networks: {n: {driver_opts: {" + option + "}}}\n")))
        .singleElement()
        .asString()
        .startsWith(problem);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "[{subnet: 10.1.0.0/33}] | 2:41 invalid subnet 10.1.0.0/33: use IPv4 CIDR notation",
        "[{subnet: 10.1.0.0/30}] | 2:41 subnet 10.1.0.0/30 is too small",
        "[{subnet: 10.1.0.0/24}, {subnet: 10.2.0.0/24}] | 2:31 multiple subnets (10.1.0.0/24, 10.2",
      })
  void rejectsInvalidTooSmallOrMultipleSubnets(String pools, String problem) {
    String services = "services: {a: {image: x, networks: [n]}}\n";
    assertThat(
            TestManifests.errors(
                TestManifests.read(services + "networks: {n: {ipam: {config: " + pools + "}}}\n")))
        .singleElement()
        .asString()
        .startsWith(problem);
  }

  @Test
  void rejectsInvalidServiceName() {
    assertThat(TestManifests.errors(TestManifests.read("services:\n  _: {image: x}\n")))
        .singleElement()
        .asString()
        .startsWith("2:3 name '_' must contain a letter or digit");
  }

  @Test
  void rejectsTopLevelSkepExtension() {
    assertThat(TestManifests.errors(TestManifests.read("x-skep: {autoscale: 1}\nservices: {}\n")))
        .singleElement()
        .asString()
        .startsWith("1:1 'x-skep' is not supported at the top level");
  }

  @Test
  void warnsAboutSettingsOnExternalResources() {
    assertThat(
            TestManifests.warnings(
                TestManifests.read(
                    "services: {a: {image: x, networks: [n]}}\n"
                        + "networks: {n: {external: true, driver: overlay, x-a: 1}}\n"
                        + "configs: {c: {external: true, labels: [a=b]}}\n")))
        .satisfiesExactly(
            warning -> assertThat(warning).startsWith("2:32 'driver' of 'n' is ignored"),
            warning -> assertThat(warning).startsWith("3:31 'labels' of 'c' is ignored"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{name: \"{{.Service.Name}}-{{.Task.Slot}}-data\"} | ",
        "{name: \"{{.Node.Hostname}}\"} | ",
        "{name: \"{{.Task.Slt}}-data\"} | 4:14 the placeholder {{.Task.Slt}} is not supported;"
            + " supported placeholders are",
        "{name: \"{{.Task.Slot}}/data\"} | 4:14 volume name '{{.Task.Slot}}/data' must start with a"
            + " letter or digit and contain only",
        "{driver_opts: {type: nfs, device: \":/x\", o: addr=h}} | ",
        "{driver_opts: {type: none, device: \"/x/{{.Task.Slot}}\", o: bind}} | ",
        "{driver: other, driver_opts: {any: thing}} | ",
        "{driver: glusterfs, name: pool/certificates} | ",
        "{external: true, name: pool/certificates} | ",
        "{driver: local, name: pool/certificates} | 4:29 volume name",
        "{driver_opts: {typ: nfs}} | 4:22 the local volume driver has no option 'typ'; did you mean"
            + " 'type'?",
        "{driver_opts: {type: nfs, o: addr=h}} | 4:21 the local volume driver also requires the"
            + " option 'device'",
      })
  void validatesVolumeNameAndDriverOptions(String volume, @Nullable String problem) {
    ReadResult result =
        TestManifests.read(
            "services:\n  a: {image: x, volumes: [\"vv:/d\"]}\nvolumes:\n  vv: " + volume);
    if (problem == null) {
      assertThat(TestManifests.errors(result)).isEmpty();
    } else {
      assertThat(TestManifests.errors(result)).singleElement().asString().startsWith(problem);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{max_attempts: 2, delay: 2s, window: 1s} | 4:67 tasks will restart forever: with a delay"
            + " of 2 s, the limit of 2 attempts is never reached within a window of 1 s; remove the"
            + " window, or make it longer than 4 s",
        "{max_attempts: 3, window: 15s} | 4:56 tasks will restart forever",
        "{max_attempts: 3, window: 16s} | ",
        "{max_attempts: 3, delay: 0s, window: 1s} | ",
        "{max_attempts: 3} | ",
        "{window: 1s} | ",
        "{condition: none, max_attempts: 3, window: 1s} | ",
      })
  void warnsAboutUnreachableRestartLimit(String policy, @Nullable String warning) {
    ReadResult result = TestManifests.read(service("deploy: {restart_policy: " + policy + "}"));
    assertThat(TestManifests.errors(result)).isEmpty();
    assertThat(TestManifests.warnings(result).stream().filter(text -> text.contains("forever")))
        .hasSize(warning == null ? 0 : 1)
        .allMatch(text -> text.startsWith(String.valueOf(warning)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{x-skep: {pin: false}} | false",
        "{external: true, x-skep: {pin: 'false'}} | false",
        "{x-skep: {pin: true}} |",
        "{} |"
      })
  void volumeCanOptOutOfPinning(String declaration, @Nullable String label) {
    String file =
        "services: {a: {image: x, volumes: ['vv:/a']}}\nvolumes: {vv: " + declaration + "}";

    assertThat(TestManifests.warnings(TestManifests.read(file))).isEmpty();
    assertThat(
            TestManifests.stack(TestManifests.read(file))
                .services()
                .getFirst()
                .task()
                .container()
                .mounts())
        .extracting(mount -> mount.volumeLabels().get(Volume.PIN_LABEL))
        .containsExactly(label);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{pinned: false}", "{pin: never}"})
  void rejectsInvalidVolumeExtension(String extension) {
    assertThat(
            TestManifests.errors(TestManifests.read("volumes: {vv: {x-skep: " + extension + "}}")))
        .singleElement()
        .asString()
        .contains("pin");
  }
}
