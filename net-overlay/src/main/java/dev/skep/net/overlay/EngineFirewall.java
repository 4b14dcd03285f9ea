package dev.skep.net.overlay;

import dev.skep.net.nftables.KernelTable.Rule;
import dev.skep.net.nftables.TableEdit;
import java.util.List;
import java.util.stream.Stream;

/**
 * Allows ingress traffic through the Docker Engine's firewall. The engine drops forwarded traffic
 * that it does not recognize, and accept rules in other tables cannot override that. Rules are
 * therefore added to the DOCKER-USER chain (see "Packet filtering and firewalls" on
 * docs.docker.com).
 */
final class EngineFirewall {
  static final String TABLE = "filter";
  static final String CHAIN = "DOCKER-USER";

  private static final String TABLE_AND_CHAIN = TABLE + " " + CHAIN;

  /** Comment prefix of the rules that skep manages. Other rules are never modified. */
  private static final String COMMENT_PREFIX = "skep: ";

  private EngineFirewall() {}

  /**
   * Computes the rule changes needed to accept traffic to and from the given devices.
   *
   * @param actual the current rules in the DOCKER-USER chain
   * @param devices the devices whose traffic is accepted
   */
  static TableEdit allowDevices(List<Rule> actual, List<String> devices) {
    List<Match> desired =
        devices.stream()
            .flatMap(
                device -> Stream.of(new Match("iifname", device), new Match("oifname", device)))
            .toList();
    List<String> present = actual.stream().map(Rule::comment).toList();
    Stream<String> inserted =
        desired.stream()
            .filter(match -> !present.contains(match.comment()))
            .map(Match::insertCommand);
    List<String> desiredComments = desired.stream().map(Match::comment).toList();
    Stream<String> deleted =
        actual.stream()
            .filter(rule ->
                rule.comment().startsWith(COMMENT_PREFIX)
                    && !desiredComments.contains(rule.comment()))
            .map(rule -> "delete rule ip " + TABLE_AND_CHAIN + " handle " + rule.handle());
    List<String> commands = Stream.concat(inserted, deleted).toList();
    return new TableEdit(String.join("\n", commands), commands.size());
  }

  /** Matches packets by input or output device. */
  private record Match(String selector, String device) {
    String comment() {
      return COMMENT_PREFIX + selector + " " + device;
    }

    String insertCommand() {
      return "insert rule ip %s %s \"%s\" counter accept comment \"%s\""
          .formatted(TABLE_AND_CHAIN, selector, device, comment());
    }
  }
}
