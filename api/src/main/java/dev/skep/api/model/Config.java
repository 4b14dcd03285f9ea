package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.PayloadVersion;
import java.util.List;

/**
 * A config resource: a stable name with content-addressed versions. Each service revision refers to
 * a specific version.
 *
 * @param meta the metadata, including the name and labels
 * @param versions the versions, oldest first; the last one is current
 * @param templateDriver the template language applied to every file created from this config, or
 *     empty if each file reference specifies its own
 */
@Withers
public record Config(Metadata meta, List<PayloadVersion> versions, String templateDriver)
    implements Payload, ConfigBuilder.With {
  public Config {
    versions = Immutable.list(versions);
    templateDriver = Immutable.string(templateDriver);
  }
}
