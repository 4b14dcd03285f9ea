package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.input.FileContext;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.manifests.values.VolumeSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Normalizes mounts to long syntax with absolute host paths. */
final class ServiceMounts {
  /** Matches an absolute Windows path, which must not be resolved against the base directory. */
  private static final Pattern WINDOWS_PATH =
      Pattern.compile(
          "[a-zA-Z]:[/\\\\].*|\\\\\\\\[^/\\\\.][^/\\\\]*[/\\\\][^/\\\\.][^/\\\\]*[/\\\\].*",
          Pattern.DOTALL);

  private ServiceMounts() {}

  static Sequence normalize(Tree tree, FileContext context, Problems problems) {
    List<Tree> mounts = new ArrayList<>();
    for (Tree item : tree.items()) {
      try {
        Mapping mount =
            item instanceof Scalar scalar
                ? longForm(scalar.position(), VolumeSpec.parse(scalar.text()))
                : (Mapping) item;
        mounts.add(withHostPath(mount, context));
      } catch (InvalidValueException e) {
        problems.error(item.position(), e.problem());
      }
    }
    return new Sequence(tree.position(), mounts);
  }

  private static Mapping longForm(Position at, VolumeSpec spec) {
    Mapping mount =
        Mapping.empty(at).with("type", Scalar.text(at, spec.bind() ? "bind" : "volume"));
    if (!spec.source().isEmpty()) {
      mount = mount.with("source", Scalar.text(at, spec.source()));
    }
    mount = mount.with("target", Scalar.text(at, spec.target()));
    if (spec.readOnly()) {
      mount = mount.with("read_only", Scalar.bool(at, true));
    }
    if (spec.propagation() != null) {
      mount =
          mount.with(
              "bind", Mapping.empty(at).with("propagation", Scalar.text(at, spec.propagation())));
    }
    if (spec.noCopy()) {
      mount = mount.with("volume", Mapping.empty(at).with("nocopy", Scalar.bool(at, true)));
    }
    return mount;
  }

  private static Mapping withHostPath(Mapping mount, FileContext context)
      throws InvalidValueException {
    if (!mount.text("type").equals("bind")) {
      return mount;
    }
    Tree source = mount.at("source");
    if (source.text().isEmpty()) {
      throw new InvalidValueException("a bind mount requires the host path in 'source'");
    }
    String path = context.expandHome(source.text());
    boolean absolute = path.startsWith("/") || WINDOWS_PATH.matcher(path).matches();
    Position at = source.position();
    return mount.with(
        "source",
        absolute
            ? Scalar.text(at, path)
            : new Scalar(at, Scalar.Type.STRING, context.absoluteWithoutHome(path), path));
  }

  /** Returns whether the normalized source of a bind mount was written as a relative path. */
  static boolean wasRelative(Scalar source) {
    return !source.text().equals(source.sourceText());
  }
}
