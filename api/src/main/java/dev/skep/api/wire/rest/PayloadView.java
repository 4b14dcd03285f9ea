package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The API representation of a secret or config, without its content.
 *
 * @param id the object's ID
 * @param name the object's name
 * @param labels the object's labels
 * @param spec the {@code spec} of a secret's manifest, which never includes the content; null for a
 *     config, whose spec is in {@link Config}
 * @param stack the stack that the object belongs to, or empty if none
 * @param digest the keyed digest of the current content; within a cluster, equal content has the
 *     same digest
 * @param sizeBytes the size of the current content, in bytes
 * @param versions the number of retained versions, including the current one
 * @param services the names of the services that use the object, sorted
 * @param outdatedServices the names of the services whose spec or running tasks have an earlier
 *     version, sorted
 * @param templateDriver the template language of the content, or empty if the content is not a
 *     template
 * @param version the revision at which the spec was last written
 * @param createdAt the commit time of the object's creation
 * @param updatedAt the commit time of the last update
 */
public record PayloadView(
    String id,
    String name,
    Map<String, String> labels,
    @Nullable Tree spec,
    String stack,
    String digest,
    long sizeBytes,
    int versions,
    List<String> services,
    List<String> outdatedServices,
    String templateDriver,
    long version,
    Instant createdAt,
    Instant updatedAt) {
  public PayloadView {
    labels = WireDefaults.map(labels);
    services = Immutable.list(services);
    outdatedServices = Immutable.list(outdatedServices);
  }

  /**
   * A request to replace the content of a secret or config.
   *
   * @param content (required) the content, encoded in base64 (RFC 4648)
   * @param dryRun whether to report the changes without applying them
   */
  public record UpdateRequest(String content, boolean dryRun) {
    public UpdateRequest {
      content = Immutable.string(content);
    }

    /** Returns a string representation that omits the content, which may be secret. */
    @Override
    public String toString() {
      return "UpdateRequest[]";
    }
  }

  /**
   * A request to create a secret or config.
   *
   * @param name (required) the object's name
   * @param labels the object's labels
   * @param templateDriver {@code golang} if the content is a template, otherwise empty
   * @param content (required) the content, encoded in base64 (RFC 4648)
   */
  public record CreateRequest(
      String name, Map<String, String> labels, String templateDriver, String content) {
    public CreateRequest {
      name = Immutable.string(name);
      labels = WireDefaults.map(labels);
      templateDriver = Immutable.string(templateDriver);
      content = Immutable.string(content);
    }

    /** Returns a string representation that omits the content, which may be secret. */
    @Override
    public String toString() {
      return "CreateRequest[" + name + "]";
    }
  }

  /**
   * A config together with its content.
   *
   * @param config the config summary
   * @param content the content, encoded in base64 (RFC 4648)
   * @param spec the {@code spec} of the config's manifest, or null if the client may not read the
   *     content
   */
  public record Config(PayloadView config, String content, @Nullable Tree spec) {
    /** Returns a string representation that omits the content, which may be sensitive. */
    @Override
    public String toString() {
      return "Config[" + config + "]";
    }
  }
}
