package dev.skep.agent.docker;

import dev.skep.api.Bytes;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Dns;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.AssignedTask;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Generates a custom {@code /etc/resolv.conf} (see resolv.conf(5)) for a container, which is
 * mounted like a config. It is needed when the engine's resolver would not forward service names to
 * the node's DNS server:
 *
 * <ul>
 *   <li>If the task sets the {@code ndots} option, it forwards no single-label names.
 *   <li>If the task has only internal networks, some versions forward nothing. These include Debian
 *       12's since its fix for CVE-2024-29018.
 * </ul>
 */
final class ContainerResolvConf {
  private static final String PATH = "/etc/resolv.conf";
  private static final int FILE_MODE = 0444;

  private ContainerResolvConf() {}

  /**
   * Returns whether the container needs this file instead of the one that the engine generates. A
   * file that the service mounts there takes precedence.
   *
   * @param isolated whether the engine's resolver may forward no query of this container
   */
  static boolean isNeeded(ContainerSpec container, Endpoints endpoints, boolean isolated) {
    return !endpoints.isEmpty()
        && (isolated
            || container.dns().options().stream().anyMatch(option -> option.startsWith("ndots")))
        && container.mounts().stream().noneMatch(mount -> mount.target().equals(PATH))
        && Stream.concat(container.configs().stream(), container.secrets().stream())
            .noneMatch(file -> file.target().equals(PATH));
  }

  /** Returns a copy of the task with the file added to its configs. */
  static AssignedTask addTo(AssignedTask task) {
    ContainerSpec container = task.spec().container();
    List<FileReference> configs = new ArrayList<>(container.configs());
    configs.add(new FileReference(PATH, null, PATH, PATH, "0", "0", FILE_MODE, ""));
    return task.withContainer(container.toBuilder().configs(configs).build());
  }

  /** Returns a copy of the task's payloads with the file's content added. */
  static Map<String, Bytes> addTo(Map<String, Bytes> payloads, Dns dns, Endpoints endpoints) {
    Map<String, Bytes> all = new HashMap<>(payloads);
    all.put(PATH, Bytes.utf8(content(dns, endpoints.nameserver(), readHostFile())));
    return all;
  }

  private static String readHostFile() {
    try {
      // Comments can be in any encoding, and decoding ISO 8859-1 never fails.
      return Files.readString(Path.of(PATH), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      // A host without the file has no search domains.
      return "";
    }
  }

  /**
   * Returns the service's search domains, or else those of the host, as the engine does. The last
   * {@code search} or {@code domain} line applies, and the root domain represents an empty list.
   */
  private static List<String> searchDomains(Dns dns, String hostFile) {
    List<String> domains =
        dns.search().isEmpty()
            ? hostFile
                .lines()
                .map(line -> List.of(line.replaceFirst("[#;].*", "").strip().split("\\s+")))
                .filter(fields -> List.of("search", "domain").contains(fields.getFirst()))
                .reduce((_, last) -> last)
                .map(fields -> fields.subList(1, fields.size()))
                .orElse(List.of())
            : dns.search();
    return domains.stream().filter(domain -> !domain.equals(".")).toList();
  }

  /**
   * Returns the content of the file.
   *
   * @param host the address of the node's DNS server
   * @param hostFile the content of the host's own {@code /etc/resolv.conf}
   */
  static String content(Dns dns, Optional<Ipv4> host, String hostFile) {
    StringBuilder content = new StringBuilder();
    host.ifPresent(address -> content.append("nameserver ").append(address).append('\n'));
    dns.nameservers()
        .forEach(address -> content.append("nameserver ").append(address).append('\n'));
    List<String> search = searchDomains(dns, hostFile);
    if (!search.isEmpty()) {
      content.append("search ").append(String.join(" ", search)).append('\n');
    }
    if (!dns.options().isEmpty()) {
      content.append("options ").append(String.join(" ", dns.options())).append('\n');
    }
    return content.toString();
  }
}
