package dev.skep.api.intent;

/**
 * A secret or config that has its own manifest and belongs to no stack.
 *
 * @param kind {@link ManifestKind#SECRET} or {@link ManifestKind#CONFIG}
 * @param payload the name, labels and content; if it is external, the content is left unchanged
 * @param templateDriver the template language of the content, or empty to keep that of an existing
 *     object
 */
public record StandalonePayload(ManifestKind kind, DesiredPayload payload, String templateDriver)
    implements DesiredObject {
  @Override
  public String name() {
    return payload.name();
  }
}
