package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.PayloadVersion;
import java.util.List;

/**
 * A secret resource: a stable name with content-addressed versions. Each service revision refers to
 * a specific version.
 *
 * @param meta the metadata, including the name and labels
 * @param versions the versions, oldest first; the last one is current
 * @param templateDriver the template language applied to every file created from this secret, or
 *     empty if each file reference specifies its own
 */
@Withers
public record Secret(Metadata meta, List<PayloadVersion> versions, String templateDriver)
    implements Payload, SecretBuilder.With {
  public Secret {
    versions = Immutable.list(versions);
    templateDriver = Immutable.string(templateDriver);
  }
}
