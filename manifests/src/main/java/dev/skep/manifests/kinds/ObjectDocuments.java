package dev.skep.manifests.kinds;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredNode;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.intent.StandalonePayload;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Stack;
import dev.skep.api.validation.rules.NetworkRules;
import dev.skep.api.validation.rules.PayloadRules;
import dev.skep.api.value.EncryptedFormat;
import dev.skep.api.value.NameRules;
import dev.skep.manifests.support.SourceLocator;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.values.InvalidValueException;
import java.util.Base64;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads Node, Network, Secret and Config documents. */
record ObjectDocuments(ReadScope scope) {
  private static final String TEMPLATE_DRIVER = "templateDriver";

  DesiredNode node(Document document) {
    String dedicated = document.spec().text("dedicated");
    if (!dedicated.isEmpty()) {
      NameRules.validateDedication(dedicated)
          .ifPresent(problem -> document.spec().reject("dedicated", problem));
    }
    return new DesiredNode(
        document.name(),
        document.labels(),
        parseEnum(Node.Availability.class, document.spec().text("availability")),
        parseEnum(Node.Role.class, document.spec().text("role")),
        dedicated);
  }

  /**
   * Parses an enum value, or returns null for an empty string. Schema validation has already
   * rejected unknown values.
   */
  private static <E extends Enum<E>> @Nullable E parseEnum(Class<E> type, String value) {
    return value.isEmpty() ? null : Enum.valueOf(type, value.toUpperCase(Locale.ROOT));
  }

  DesiredNetwork network(Document document) {
    checkName(document, NameRules.validateObjectName(document.name()));
    Fields spec = document.spec();
    if (spec.isSet("ipv6")) {
      spec.reject("ipv6", "cluster networks support only IPv4; remove 'ipv6'");
    }
    Network.Spec network =
        new Network.Spec(
            spec.text("driver").isEmpty() ? NetworkRules.OVERLAY : spec.text("driver"),
            spec.isSet("attachable"),
            spec.isSet("internal"),
            spec.isSet("ipv6"),
            spec.pairs("options"),
            spec.texts("subnets"),
            spec.texts("gateways"),
            spec.texts("ranges"));
    new SourceLocator(document.namePosition(), spec.mapping())
        .report(NetworkRules.check(network), document.problems());
    return new DesiredNetwork(document.name(), document.labels(), false, network);
  }

  StandalonePayload payload(Document document) {
    return new StandalonePayload(
        document.kind(), withContent(document), document.spec().text(TEMPLATE_DRIVER));
  }

  private DesiredPayload withContent(Document document) {
    checkName(document, NameRules.validateFileName(document.name()));
    if (scope == ReadScope.NAMES) {
      return new DesiredPayload(document.name(), document.labels(), true, Bytes.EMPTY);
    }
    Fields spec = document.spec();
    // The schema allows at most one other key, which selects the content source.
    String source = spec.mapping().without(TEMPLATE_DRIVER).names().stream().findFirst().orElse("");
    Bytes content = source.isEmpty() ? null : content(document, source);
    if (content != null) {
      PayloadRules.checkInManifest(document.kind().storedKind(), content.length())
          .forEach(violation -> spec.reject(source, violation.manifestMessage()));
    }
    return new DesiredPayload(
        document.name(),
        document.labels(),
        content == null,
        content == null ? Bytes.EMPTY : content);
  }

  private static @Nullable Bytes content(Document document, String contentKey) {
    Fields spec = document.spec();
    String text = spec.text(contentKey);
    boolean inline = !contentKey.equals("file") && !contentKey.equals("environment");
    if (inline && document.kind() == ManifestKind.SECRET && EncryptedFormat.of(text).isEmpty()) {
      document
          .problems()
          .warning(
              spec.at(contentKey),
              "anyone who can read this manifest can read the secret; use 'file' or 'environment'"
                  + " instead");
    }
    return switch (contentKey) {
      case "file" -> file(document, text);
      case "environment" -> {
        Optional<String> value = document.context().variables().lookup(text);
        if (value.isEmpty()) {
          spec.reject(contentKey, "environment variable " + text + " is not set");
        } else if (document.context().variables().isIncomplete(text)) {
          spec.reject(
              contentKey,
              "an env file builds %s from a variable that is not set; set that variable, or write it as ${NAME:-} if it may be empty"
                  .formatted(text));
        }
        yield Bytes.utf8(value.orElse(""));
      }
      case "base64" -> {
        try {
          yield Bytes.of(Base64.getMimeDecoder().decode(text));
        } catch (IllegalArgumentException e) {
          spec.reject(contentKey, "the content is not valid base64");
          yield null;
        }
      }
      default -> Bytes.utf8(text);
    };
  }

  private static @Nullable Bytes file(Document document, String declaredPath) {
    String path = document.context().absolute(declaredPath);
    document.context().files().declareContent(path);
    try {
      return document
          .context()
          .files()
          .read("the file", path, DesiredPayload.sizeLimit(document.kind().storedKind()));
    } catch (InvalidValueException e) {
      document.spec().reject("file", e.problem());
      return null;
    }
  }

  static void checkName(Document document, Optional<String> problem) {
    problem.ifPresent(
        text -> document.reject("invalid " + document.kind().displayName() + ": " + text));
    if (document.labels().containsKey(Stack.NAMESPACE_LABEL)) {
      document
          .metadata()
          .reject(
              "labels",
              "label "
                  + Stack.NAMESPACE_LABEL
                  + " is reserved for resources that belong to a stack; define this resource in"
                  + " that stack instead");
    }
  }
}
