package dev.skep.manifests;

import dev.skep.api.model.Stack;
import dev.skep.api.value.NameRules;
import dev.skep.api.wire.compose.ManifestSpecs;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.docker.Namespace;
import dev.skep.manifests.interpolate.Interpolation;
import dev.skep.manifests.normalize.InlineFiles;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.tree.Problems;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.function.Function;

/**
 * Converts between a stack's resolved Compose file and the manifest that the cluster stores. The
 * stored manifest is not encrypted, so it never has the content of a secret or config.
 */
public final class StoredManifest {
  private static final Tree VERSION = Tree.of("3.13");
  private static final String CONTENT = "content";

  private StoredManifest() {}

  /**
   * Returns the manifest to store, in long syntax. It is written as JSON, which is much cheaper to
   * produce than formatted YAML. Inline {@code content} is empty. Apart from that, reading the
   * manifest again produces the same stack, and needs only the files and variables that provide
   * secrets and configs.
   *
   * <p>Top-level extension fields other than {@code x-skep} are omitted because they hold YAML
   * anchors, which may contain secret data.
   */
  static String write(Mapping file, InlineFiles files) {
    LinkedHashMap<String, Entry> entries =
        new LinkedHashMap<>(files.restoreInlineSources(file).entries());
    entries
        .keySet()
        .removeIf(key ->
            (key.startsWith("x-") && !key.equals("x-skep"))
                || key.equals("version")
                || key.equals("name"));
    entries.putFirst("version", new Entry(file.position(), VERSION));
    return JsonWriter.compact(Interpolation.escaped(new Mapping(file.position(), entries)));
  }

  /**
   * Returns a stack's stored manifest with the inline content of its configs filled in.
   *
   * @param contents returns the content of a config by its name in the cluster, or empty if the
   *     config does not exist because no service uses it
   */
  public static Tree read(Stack stack, Function<String, Optional<String>> contents) {
    Tree manifest = ManifestSpecs.of(stack);
    if (!(manifest instanceof Mapping file)) {
      return manifest;
    }
    Namespace namespace = new Namespace(stack.meta().name());
    return file.mapValues(
        "configs",
        (key, config) ->
            config
                .get(CONTENT)
                .flatMap(_ ->
                    contents.apply(
                        NameRules.toFileName(
                            namespace.nameOf(key, new Fields(config, new Problems())))))
                .map(text -> config.with(CONTENT, Tree.of(text.replace("$", "$$"))))
                .orElse(config));
  }
}
