package dev.skep.manifests.support;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.manifests.Reading;
import dev.skep.manifests.Reads;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SupportTest {
  private static final String DECLARED =
      "networks: {n: {}, host: {external: true, name: host}}\n"
          + "volumes: {vv: {}}\nconfigs: {c: {external: true}}\n";

  private static String service(String line) {
    return "services:\n  a:\n    image: x\n    " + line + "\n  b: {image: x}\n" + DECLARED;
  }

  private static Reading without(String text, Feature missing) {
    Set<Feature> features = EnumSet.allOf(Feature.class);
    features.remove(missing);
    return Reads.with(text, Map.of(), Map.of("/w/t", "x"), features);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "CLUSTER_VOLUMES | volumes: [{type: cluster, source: vv, target: /a}] | 4:22 volumes of type cluster",
        "WINDOWS | credential_spec: {file: x} | 4:5 'credential_spec' is for Windows",
        "WINDOWS | isolation: hyperv | 4:5 'isolation' is for Windows",
        "ATTACHMENT_OPTIONS | networks: {n: {driver_opts: {a: b}}} | 4:20 driver options",
      })
  void whatTheClusterCannotDoYetIsRefusedWithTheWayOut(
      Feature missing, String line, String problem) {
    assertThat(Reads.errors(without(service(line), missing)).getFirst()).contains(problem);
    assertThat(Reads.errors(Reads.full(service(line)))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "SECRET_DRIVERS | secrets: {t: {driver: vault}} | secrets of a driver are not supported yet",
        "IPAM_DRIVERS | networks: {t: {ipam: {driver: x}}} | address management by a driver",
        "CLUSTER_VOLUMES | volumes: {t: {x-cluster-spec: {}}} | volumes that the cluster attaches",
      })
  void declarationsToo(Feature missing, String text, String problem) {
    assertThat(Reads.errors(without(text, missing))).singleElement().asString().contains(problem);
    assertThat(Reads.errors(without(text, Feature.WINDOWS))).isEmpty();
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
  void whatTheClusterCanDoPasses(String line) {
    assertThat(Reads.errors(Reads.current(service(line)))).isEmpty();
  }

  @Test
  void aStackHasANetworkOfItsOwn() {
    Reading reading = Reads.full("services:\n  a: {image: x}\n");
    assertThat(reading.problems()).isEmpty();
    assertThat(Reads.stack(reading).networks()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "build: . | 4:5 'build' of 'a' is ignored: a stack runs images that exist",
        "container_name: q | 4:5 'container_name'",
        "links: [b] | 4:5 'links'",
        "depends_on: {b: {condition: service_completed_successfully}} | 4:33 'b' starts again after it has completed",
        "attach: false | 4:5 'attach' of 'a' is ignored",
        "volumes: [\"/x:/d:rox\"] | 4:15 the option 'rox' of a mount is ignored; did you mean 'ro'?",
        "volumes: [\"vv:/d:ro,z\"] | 4:15 the option 'z' of a mount is ignored",
        "ports: [{target: 80, mode: host, host_ip: 10.0.0.1}] | 4:38 'host_ip' of 'a' is ignored",
        "deploy: {placement: {constraints: [node.lables.a == b]}} | 4:40 no node has 'node.lables.a'",
        "deploy: {placement: {constraints: [node.role == mnager]}} | 4:40 a node's role is",
        "deploy: {placement: {preferences: [{spread: zone}]}} | 4:49 'zone' has no effect",
        "deploy: {mode: global-job, rollback_config: {order: start-first}} | 4:32 'rollback_config' of a job has no effect",
        "expose: [\"80\"] | 4:5 'expose'",
        "logging: {driver: local, options: {max-file: \"1\"}} | 4:39 the log driver local compresses",
        "restart: \"no\" | 4:5 restart: \"no\" has no effect",
        "networks: {n: {ipv6_address: '2001:db8::5'}} | 4:20 'ipv6_address' of 'n' is ignored",
      })
  void whatNoStackHonoursIsWarnedOf(String line, String warning) {
    Reading reading = Reads.full(service(line));
    assertThat(Reads.errors(reading)).isEmpty();
    assertThat(Reads.warnings(reading).stream().filter(text -> text.startsWith("4:")))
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
        "volumes: [{type: volume, source: vv, target: \"{{index .Service.Labels \\\"x\\\"}}\"}]",
        "deploy: {labels: {x: y}}\n    hostname: \"{{.Service.Labels.x}}\"",
      })
  void whatAnEngineTakesIsNotRefused(String line) {
    assertThat(Reads.errors(Reads.full(service(line)))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "volumes: [\"v:/data\"] | 4:15 the path 'v:/data' in the container must start with '/'; a single letter",
        "volumes: [\"vv:data\"] | 4:15 the path 'data' in the container must start with '/'",
        "volumes: [\"vv:/d\", \"/x:/d\"] | 4:24 something is mounted at /d already, in line 4",
        "deploy: {endpoint_mode: dnsrr}\\n    ports: [80] | 4:29 endpoint_mode dnsrr works only with",
        "deploy: {resources: {limits: {cpus: \"0.001\"}}} | 4:41 'cpus' must be at least 0.01",
        "deploy: {resources: {limits: {memory: 5m}}} | 4:43 'memory' must be at least 6m",
        "deploy: {resources: {reservations: {memory: 1m}}} | 4:49 'memory' must be at least 4m",
        "deploy: {restart_policy: {delay: -1s}} | 4:38 'delay' must be 0s or more",
        "healthcheck: {test: a, interval: 1us} | 4:38 'interval' must be 1ms or more",
        "ports: [\"80:80\", \"80:81\"] | 4:22 the port 80/tcp is published already, in line 4",
        "ports: [\"90:80\", \"80:81\", \"90:82\"] | 4:31 the port 90/tcp is published already, in line 4",
        "ports: [{target: 80, published: \"90\"}, {target: 82, published: \"90\"}, {target: 80, published: \"81\"}] | 4:68 the port 90/tcp is published already, in line 4",
        "cap_add: [SYS_ADMIN, NET_ADMN] | 4:26 'NET_ADMN' is not a capability",
        "tmpfs: [/run, \"/run:size=1m\"] | 4:19 something is mounted at /run already, in line 4",
        "configs: [{source: c}, {source: c}] | 4:37 another of the configs",
        "configs: [{source: c, target: t}, {source: c, target: t}] | 4:59 another of the configs",
        "deploy: {placement: {constraints: [nonsense]}} | 4:40 'nonsense' is not a constraint; write",
        "deploy: {placement: {constraints: [\"a == b\"]}} | 4:40 'a' cannot be the key",
        "deploy: {placement: {constraints: [node.role ==]}} | 4:40 the constraint 'node.role ==' has",
        "deploy: {placement: {constraints: [node.id == a#b]}} | 4:40 the value 'a#b'",
        "deploy: {mode: global-job, update_config: {parallelism: 2}} | 4:47 a job has no 'update_config'",
        "deploy: {mode: replicated-job, update_config: {}} | 4:51 a job has no 'update_config'",
        "deploy: {replicas: 1000001} | 4:24 1000001 replicas are more than the limit of 1000000",
        "cap_add: [NET_ADMN] | 4:15 'NET_ADMN' is not a capability; did you mean 'NET_ADMIN'?",
        "ulimits: {nofiles: 5} | 4:15 'nofiles' is not a ulimit; did you mean 'nofile'?",
        "ulimits: {nofile: {soft: 5, hard: 4}} | 4:30 a soft limit must not be above",
        "dns: [nameserver] | 4:11 'nameserver' is not an IP address",
        "extra_hosts: [\"a:b\"] | 4:19 'b' is not an IP address; write name:10.0.0.1",
        "stop_grace_period: -3s | 4:24 'stop_grace_period' must be 0s or more",
        "stop_signal: SIGTREM | 4:18 'SIGTREM' is not a signal",
        "healthcheck: {test: [curl, x]} | 4:26 the list of a health check's test begins with CMD",
        "healthcheck: {test: [CMD]} | 4:26 nothing to run follows CMD",
        "depends_on: [c] | 4:18 'a' depends on 'c', but there is no such service",
        "networks: [nn] | 4:16 the network 'nn' is not declared; add it under the top-level 'networks'; did you mean 'n'?",
        "deploy: {update_config: {max_failure_ratio: 2}} | 4:49 'max_failure_ratio' is a number from 0 to 1",
        "configs: [{source: c, uid: www-data}] | 4:32 the owner of a file is a number, not 'www-data': names are known only inside the image, where 'id www-data' tells it",
        "configs: [{source: c, gid: \"-1\"}] | 4:32 the owner of a file is a number",
        "user: \"-1\" | 4:11 the id -1 is none",
        "user: \"0:4294967295\" | 4:11 the id 4294967295 is none",
        "working_dir: app | 4:18 the working directory 'app' must start with '/'",
        "hostname: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa | 4:15 the hostname",
        "logging: {driver: json-file, options: {max_size: 10m}} | 4:44 the log driver json-file has no option 'max_size'; did you mean 'max-size'?",
        "logging: {options: {max_size: 10m}} | 4:25 log drivers have no option 'max_size'; did you mean 'max-size'?",
        "logging: {driver: local, options: {tag: x}} | 4:40 the log driver local has no option 'tag'; known are mode,",
        "logging: {driver: json-file, options: {max-size: 10x}} | 4:44 the log option 'max-size' is a size such as 10m, not '10x'",
        "logging: {driver: jsonfile} | 4:23 the log driver 'jsonfile' is unknown; did you mean 'json-file'?",
        "sysctls: {vm.max_map_count: 262144} | 4:15 'vm.max_map_count' is a setting of the whole host",
        "sysctls: {net.core.somaxconn: 1}\\n    network_mode: host | 4:15 'net.core.somaxconn' cannot be set by a container that shares the host's network",
        "security_opt: [no-new-privilege] | 4:20 'no-new-privilege' is no security option",
        "device_cgroup_rules: [\"c 1:3\"] | 4:27 'c 1:3' is no rule for devices",
        "volumes: [{type: bind, source: /x, target: /d, bind: {propagation: rshard}}] | 4:72 'rshard' is no propagation",
        "cpu_quota: 500 | 4:16 'cpu_quota' is at least 1000",
        "cpu_quota: 50000\\n    cpus: 1 | 4:16 a limit of CPUs excludes 'cpu_quota'",
        "environment: {A: \"{{.Task.Slto}}\"} | 4:22 the placeholder {{.Task.Slto}} is unknown; known are .Node.Hostname",
        "hostname: \"{{.Service.Labels.x}}\" | 4:15 the placeholder {{.Service.Labels.x}} names a label that",
        "volumes: [\"/x/{{.Task.Slot:/d\"] | 4:15 a \"{{\" is without \"}}\"",
      })
  void whatAManagerWouldRefuseIsRefusedWithItsPlace(String line, String problem) {
    assertThat(Reads.errors(Reads.full(service(line.translateEscapes()))))
        .singleElement()
        .asString()
        .startsWith(problem);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "encrypted: \"\" | 2:30 the option encrypted is not supported",
        "mtu: 1400 | 2:30 the driver overlay has no option 'mtu'",
        "com.docker.network.driver.mtu: x | 2:30 the option com.docker.network.driver.mtu is a",
      })
  void anOptionOfANetworkThatCannotBeHonouredIsRefusedWithItsPlace(String option, String problem) {
    String services = "services: {a: {image: x, networks: [n]}}\n";
    assertThat(
            Reads.errors(Reads.full(services + "networks: {n: {driver_opts: {" + option + "}}}\n")))
        .singleElement()
        .asString()
        .startsWith(problem);
    assertThat(
            Reads.errors(
                Reads.full(
                    services + "networks: {n: {driver: weave, driver_opts: {" + option + "}}}\n")))
        .as("options of another driver are its own")
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "[{subnet: 10.1.0.0/33}] | 2:41 subnet 10.1.0.0/33 is not a block of IPv4 addresses",
        "[{subnet: 10.1.0.0/30}] | 2:41 subnet 10.1.0.0/30 is too small",
        "[{subnet: 10.1.0.0/24}, {subnet: 10.2.0.0/24}] | 2:31 it has the subnets 10.1.0.0/24, 10.2",
      })
  void theAddressesOfANetworkAreOneBlockWithRoom(String pools, String problem) {
    String services = "services: {a: {image: x, networks: [n]}}\n";
    assertThat(
            Reads.errors(Reads.full(services + "networks: {n: {ipam: {config: " + pools + "}}}\n")))
        .singleElement()
        .asString()
        .startsWith(problem);
  }

  @Test
  void aServicesNameMustSuitSwarm() {
    assertThat(Reads.errors(Reads.full("services:\n  a.b: {image: x}\n")))
        .singleElement()
        .asString()
        .startsWith("2:3 the service's name 's_a.b'");
  }

  @Test
  void keysOfOursThatDoNotExistYetAreRefused() {
    assertThat(Reads.errors(Reads.full("x-skep: {autoscale: 1}\nservices: {}\n")))
        .singleElement()
        .asString()
        .startsWith("1:1 'x-skep' says something of a service");
  }

  @Test
  void whatExistsAlreadyStaysAsItIs() {
    assertThat(
            Reads.warnings(
                Reads.full(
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
        "{name: \"{{.Task.Slt}}-data\"} | 4:14 the placeholder {{.Task.Slt}} is unknown; known are",
        "{name: \"{{.Task.Slot}}/data\"} | 4:14 a volume's name '{{.Task.Slot}}/data' may hold only",
        "{driver_opts: {type: nfs, device: \":/x\", o: addr=h}} | ",
        "{driver_opts: {type: none, device: \"/x/{{.Task.Slot}}\", o: bind}} | ",
        "{driver: other, driver_opts: {any: thing}} | ",
        "{driver_opts: {typ: nfs}} | 4:22 the volume driver local has no option 'typ'; did you mean 'type'?",
        "{driver_opts: {type: nfs, o: addr=h}} | 4:21 the volume driver local needs the option 'device'",
      })
  void aVolumeIsAsItsDriverAndItsNodesTakeIt(String volume, @Nullable String problem) {
    Reading reading =
        Reads.full("services:\n  a: {image: x, volumes: [\"vv:/d\"]}\nvolumes:\n  vv: " + volume);
    if (problem == null) {
      assertThat(Reads.errors(reading)).isEmpty();
    } else {
      assertThat(Reads.errors(reading)).singleElement().asString().startsWith(problem);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{max_attempts: 2, delay: 2s, window: 1s} | 4:67 tasks restart for ever: there are never 2 attempts within a window of 1 s, since each waits 2 s; leave out the window, or make it longer than 4 s",
        "{max_attempts: 3, window: 15s} | 4:56 tasks restart for ever",
        "{max_attempts: 3, window: 16s} | ",
        "{max_attempts: 3, delay: 0s, window: 1s} | ",
        "{max_attempts: 3} | ",
        "{window: 1s} | ",
        "{condition: none, max_attempts: 3, window: 1s} | ",
      })
  void aLimitOfRestartsThatIsNeverReachedIsWarnedOf(String policy, @Nullable String warning) {
    Reading reading = Reads.full(service("deploy: {restart_policy: " + policy + "}"));
    assertThat(Reads.errors(reading)).isEmpty();
    assertThat(Reads.warnings(reading).stream().filter(text -> text.contains("for ever")))
        .hasSize(warning == null ? 0 : 1)
        .allMatch(text -> text.startsWith(String.valueOf(warning)));
  }
}
