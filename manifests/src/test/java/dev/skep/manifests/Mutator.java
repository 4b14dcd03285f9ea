package dev.skep.manifests;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Applies small random mutations to files. The output is deterministic for a seed. */
public final class Mutator {
  private static final Position POSITION = new Position("mutated.yml", 1, 1);

  private static final List<String> KEYS =
      List.of(
          "image",
          "build",
          "command",
          "environment",
          "labels",
          "ports",
          "volumes",
          "networks",
          "deploy",
          "healthcheck",
          "secrets",
          "configs",
          "ulimits",
          "logging",
          "extra_hosts",
          "stop_grace_period",
          "init",
          "isolation",
          "cgroupns_mode",
          "credential_spec",
          "x-a",
          "replicas",
          "resources",
          "limits",
          "reservations",
          "memory",
          "pids",
          "placement",
          "max_replicas_per_node",
          "rollback_config",
          "update_config",
          "order",
          "delay",
          "name",
          "external",
          "driver",
          "driver_opts",
          "attachable",
          "template_driver",
          "target",
          "published",
          "source",
          "type",
          "tmpfs",
          "size",
          "soft",
          "hard",
          "",
          "A b",
          "nofile",
          "start_period",
          "start_interval",
          "interval",
          "options",
          "context",
          "args",
          "cache_from",
          "shm_size",
          "expose",
          "dns",
          "x-cluster-spec",
          "oom_score_adj",
          "version");

  private static final List<String> STRINGS =
      List.of(
          "",
          "x",
          "80",
          "8080:80",
          "9-11:9-11",
          "1-2:1",
          "70000",
          "1m30s",
          "5",
          "1d",
          "512m",
          "true",
          "start-first",
          "sideways",
          "0.5",
          "A=b",
          "./a:/b",
          "./a:/b:ro",
          "a:/b:ro",
          "3.8",
          "/x",
          "10s",
          "9223372036854775807h",
          "host",
          "bind",
          "volume");

  private final Random random;

  public Mutator(long seed) {
    random = new Random(seed);
  }

  /** Returns the parsed file with one to three mutations applied. */
  public Mapping mutate(Mapping file) {
    Tree result = file;
    for (int i = random.nextInt(3); i >= 0; i--) {
      result = mutateNode(result, 0);
    }
    return (Mapping) result;
  }

  /** Returns the text with one to three mutations applied. */
  public String mutate(String text) {
    StringBuilder result = new StringBuilder(text);
    for (int i = random.nextInt(3); i >= 0; i--) {
      int length = result.length();
      int at = random.nextInt(length + 1);
      int end = Math.min(length, at + random.nextInt(12));
      switch (random.nextInt(4)) {
        case 0 -> result.delete(at, end);
        case 1 -> result.insert(at, result.substring(at, end));
        case 2 -> result.insert(at, FRAGMENTS.get(random.nextInt(FRAGMENTS.size())));
        default -> result.replace(at, end, FRAGMENTS.get(random.nextInt(FRAGMENTS.size())));
      }
    }
    return result.toString();
  }

  private static final List<String> FRAGMENTS =
      List.of(
          ":",
          ": ",
          "- ",
          "\n",
          "\n  ",
          "\t",
          "{",
          "}",
          "[",
          "]",
          ",",
          "\"",
          "'",
          "#",
          "&a ",
          "*a",
          "<<: *a",
          "|",
          ">",
          "!!int ",
          "~",
          "null",
          "1e400",
          "-1",
          "0x1F",
          "2001-01-01",
          ".inf",
          "true",
          "$",
          "${",
          "${A:-",
          "}",
          "$$",
          "---\n",
          "? ",
          "%",
          "@",
          "\\",
          "é",
          "\u0000",
          "99999999999999999999");

  private Tree mutateNode(Tree tree, int depth) {
    boolean replaceNode = depth > 0 && random.nextInt(5) == 0;
    return switch (tree) {
      case Mapping mapping when !replaceNode && !mapping.entries().isEmpty() ->
          mutateChild(mapping, depth);
      case Sequence sequence when !replaceNode && !sequence.items().isEmpty() ->
          mutateChild(sequence, depth);
      case Mapping empty when depth == 0 -> empty.with("services", randomValue(2));
      default -> randomValue(2);
    };
  }

  private Mapping mutateChild(Mapping mapping, int depth) {
    List<String> keys = List.copyOf(mapping.entries().keySet());
    String key = keys.get(random.nextInt(keys.size()));
    Tree before = mapping.get(key).orElseThrow();
    return switch (random.nextInt(8)) {
      case 0 -> mapping.with(KEYS.get(random.nextInt(KEYS.size())), randomValue(2));
      case 1 -> mapping.without(key);
      case 2 -> renamed(mapping, key, KEYS.get(random.nextInt(KEYS.size())));
      default -> mapping.with(key, mutateNode(before, depth + 1));
    };
  }

  private static Mapping renamed(Mapping mapping, String from, String to) {
    LinkedHashMap<String, Entry> entries = new LinkedHashMap<>();
    for (Map.Entry<String, Entry> entry : mapping.entries().entrySet()) {
      entries.put(entry.getKey().equals(from) ? to : entry.getKey(), entry.getValue());
    }
    return new Mapping(mapping.position(), entries);
  }

  private Sequence mutateChild(Sequence sequence, int depth) {
    List<Tree> items = new ArrayList<>(sequence.items());
    int at = random.nextInt(items.size());
    switch (random.nextInt(6)) {
      case 0 -> items.add(items.get(at));
      case 1 -> items.remove(at);
      case 2 -> items.add(randomValue(1));
      default -> items.set(at, mutateNode(items.get(at), depth + 1));
    }
    return new Sequence(sequence.position(), items);
  }

  private Tree randomValue(int depth) {
    return switch (random.nextInt(depth > 0 ? 10 : 8)) {
      case 0 -> Scalar.integer(POSITION, random.nextInt(100_000) - 10);
      case 1 -> new Scalar(POSITION, Type.FLOAT, random.nextBoolean() ? "1.5" : "2");
      case 2 -> Scalar.bool(POSITION, random.nextBoolean());
      case 3 -> Scalar.ofNull(POSITION);
      case 8 ->
          new Sequence(
              POSITION, random.nextBoolean() ? List.of() : List.of(randomValue(depth - 1)));
      case 9 -> {
        Mapping mapping = Mapping.empty(POSITION);
        for (int i = random.nextInt(3); i > 0; i--) {
          mapping = mapping.with(KEYS.get(random.nextInt(KEYS.size())), randomValue(depth - 1));
        }
        yield mapping;
      }
      default -> Scalar.text(POSITION, STRINGS.get(random.nextInt(STRINGS.size())));
    };
  }
}
