package dev.skep.net.overlay;

import dev.skep.net.DeviceNames;
import dev.skep.net.dns.DnsEndpoint;
import dev.skep.net.nftables.KernelTable;
import dev.skep.net.nftables.KernelTable.Rule;
import dev.skep.net.nftables.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The input and forward chains that other programs manage, such as the Docker Engine and ufw. An
 * accept rule in skep's own tables cannot override their default of dropping packets, so skep adds
 * rules to these chains. {@link FilterRules} still applies to the packets that they accept.
 *
 * <p>The added rules match only devices and addresses, because iptables fails to read a chain that
 * contains other native nftables expressions.
 *
 * @param chains the filter chains at the input and forward hooks
 * @param engineChains the names of the Docker Engine's chains in the iptables filter table
 * @param hasNativeEngineTable whether the engine uses its nftables backend
 */
record HostFirewall(
    List<HostChain> chains, Set<String> engineChains, boolean hasNativeEngineTable) {
  static final String IPTABLES = "filter";
  private static final String USER_CHAIN = "DOCKER-USER";
  private static final Pattern HOOK = Pattern.compile("type filter hook (input|forward) .*");
  private static final Pattern ENGINE_JUMP = Pattern.compile("jump (DOCKER\\S*)$");

  /** Matches a rule that drops all packets, which has the same purpose as a policy. */
  private static final Pattern CATCH_ALL =
      Pattern.compile(
          "(counter packets \\d+ bytes \\d+ |log (prefix \"[^\"]*\" )?(level \\w+ )?)*(drop|reject.*|xt target \"?REJECT\"?|# xt_REJECT)");

  /** Comment prefix of the rules that skep manages. Other rules are never modified. */
  private static final String COMMENT_PREFIX = "skep: ";

  /** A base chain of another program. */
  record HostChain(
      String table, String name, boolean forward, boolean dropsByDefault, List<Rule> rules) {
    private List<Rule> foreignRules() {
      return rules.stream().filter(rule -> !isOurs(rule)).toList();
    }

    private String command(String verb, String suffix) {
      return "%s rule %s %s %s".formatted(verb, Table.qualify(table), name, suffix);
    }
  }

  /** A rule that must follow at least {@code min} and at most {@code max} of the foreign rules. */
  private record Placement(String name, String match, int min, int max, int preferred) {
    String comment() {
      return COMMENT_PREFIX + name;
    }
  }

  /**
   * Reads the chains. firewalld is skipped, because it accepts translated connections and the
   * engine's bridges, and does not allow changes to its table.
   *
   * @param nft runs an nft command and returns its output
   */
  static HostFirewall read(UnaryOperator<String> nft) {
    Map<String, KernelTable> tables = KernelTable.parse(nft.apply("list chains"));
    List<HostChain> chains = new ArrayList<>();
    tables.forEach((name, table) -> {
      boolean foreign = Table.qualify(name).matches("(ip|inet) (?!(skep|firewalld)$).*");
      for (String chain : foreign ? table.chains().keySet() : Set.<String>of()) {
        Matcher hook = HOOK.matcher(table.hook(chain));
        if (hook.matches()) {
          KernelTable listed =
              KernelTable.parse(nft.apply("list chain " + Table.qualify(name) + " " + chain))
                  .getOrDefault(name, table);
          chains.add(
              new HostChain(
                  name,
                  chain,
                  hook.group(1).equals("forward"),
                  hook.group().contains("policy drop"),
                  listed.chains().getOrDefault(chain, List.of())));
        }
      }
    });
    Set<String> engineChains =
        Stream.ofNullable(tables.get(IPTABLES))
            .flatMap(table -> table.chains().keySet().stream())
            .filter(chain -> chain.startsWith("DOCKER"))
            .collect(Collectors.toSet());
    return new HostFirewall(chains, engineChains, tables.containsKey("docker-bridges"));
  }

  /** Returns whether the Docker Engine's forwarding rules are installed. */
  boolean hasEngineRules() {
    return hasNativeEngineTable
        || chains.stream()
            .flatMap(chain -> chain.rules().stream())
            .anyMatch(HostFirewall::isEngineJump);
  }

  /**
   * Returns the commands that add, move or remove skep's rules.
   *
   * @param needed whether the node has any networks
   * @param vrrp whether the node is a candidate for a floating address
   */
  List<String> commands(boolean needed, boolean vrrp) {
    List<String> commands = new ArrayList<>();
    for (HostChain chain : chains) {
      if (needed
          && chain.forward()
          && chain.table().equals(IPTABLES)
          && engineChains.contains(USER_CHAIN)
          && chain.rules().stream().noneMatch(HostFirewall::isUserJump)) {
        // The engine restores this rule only when it creates a network.
        commands.add(chain.command("insert", "counter jump " + USER_CHAIN));
      }
      List<Placement> desired =
          !chain.forward()
              ? inputRules(chain, needed, vrrp)
              : needed ? forwardRules(chain) : List.of();
      addCommands(commands, chain, desired);
    }
    return commands;
  }

  /** Accepts DNS queries from containers, and VRRP. Neither reaches another service of the host. */
  private static List<Placement> inputRules(HostChain chain, boolean dns, boolean vrrp) {
    List<Rule> rules = chain.foreignRules();
    int end = catchAllIndex(rules);
    boolean filters =
        chain.dropsByDefault()
            || end < rules.size()
            || (chain.table().equals(IPTABLES) && !rules.isEmpty());
    List<Placement> placements = new ArrayList<>();
    if (filters && dns) {
      placements.add(new Placement("DNS", "ip daddr " + DnsEndpoint.ADDRESS, 0, end, 0));
    }
    if (filters && vrrp) {
      placements.add(
          new Placement("VRRP", "iifname " + ChainBuilder.quote(DeviceNames.VRRP), 0, end, 0));
    }
    return placements;
  }

  /**
   * Accepts traffic to and from skep's devices after the owner's rules. Inbound traffic is accepted
   * before the engine's rules, which would drop connections that go directly to a task. Outbound
   * traffic is accepted after them, so that they still protect the engine's own networks.
   */
  private static List<Placement> forwardRules(HostChain chain) {
    List<Rule> rules = chain.foreignRules();
    int end = catchAllIndex(rules);
    int afterUser = lastIndex(rules, HostFirewall::isUserJump) + 1;
    int afterEngine = Math.max(afterUser, lastIndex(rules, HostFirewall::isEngineJump) + 1);
    if (!chain.dropsByDefault() && end == rules.size() && afterEngine == 0) {
      return List.of();
    }
    int firstEngine =
        IntStream.range(afterUser, end)
            .filter(i -> isEngineJump(rules.get(i)))
            .findFirst()
            .orElse(end);
    int last = afterEngine == 0 ? end : afterEngine;
    return List.of(
        new Placement(
            "to containers",
            "oifname " + ChainBuilder.SKEP_DEVICES,
            afterUser,
            firstEngine,
            Math.min(firstEngine, last)),
        new Placement(
            "from containers", "iifname " + ChainBuilder.SKEP_DEVICES, afterEngine, end, last));
  }

  private static void addCommands(List<String> commands, HostChain chain, List<Placement> desired) {
    List<Placement> missing = new ArrayList<>(desired);
    int position = 0;
    for (Rule rule : chain.rules()) {
      int preceding = position;
      if (!isOurs(rule)) {
        position++;
      } else if (!missing.removeIf(
          it ->
              it.comment().equals(rule.comment())
                  && it.min() <= preceding
                  && preceding <= it.max())) {
        commands.add(chain.command("delete", "handle " + rule.handle()));
      }
    }
    List<Rule> foreign = chain.foreignRules();
    for (Placement placement : missing) {
      String rule =
          "%s counter accept comment \"%s\"".formatted(placement.match(), placement.comment());
      commands.add(
          placement.preferred() == foreign.size()
              ? chain.command("add", rule)
              : chain.command(
                  "insert",
                  "position " + foreign.get(placement.preferred()).handle() + " " + rule));
    }
  }

  /** Returns the index of a final rule that drops all packets, or else the number of rules. */
  private static int catchAllIndex(List<Rule> rules) {
    return !rules.isEmpty() && CATCH_ALL.matcher(rules.getLast().text()).matches()
        ? rules.size() - 1
        : rules.size();
  }

  private static int lastIndex(List<Rule> rules, Predicate<Rule> condition) {
    return IntStream.range(0, rules.size())
        .filter(i -> condition.test(rules.get(i)))
        .max()
        .orElse(-1);
  }

  private static boolean isOurs(Rule rule) {
    return rule.comment().startsWith(COMMENT_PREFIX);
  }

  private static boolean isUserJump(Rule rule) {
    return rule.text().endsWith("jump " + USER_CHAIN);
  }

  private static boolean isEngineJump(Rule rule) {
    return ENGINE_JUMP.matcher(rule.text()).find() && !isUserJump(rule);
  }
}
