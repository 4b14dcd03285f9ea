package dev.skep.admission.applyset;

import dev.skep.api.intent.ObjectName;
import dev.skep.api.model.ApplySet.Origin;
import java.util.List;
import java.util.Map;

/**
 * Where the manifests of an apply set come from, which limits what the request prunes.
 *
 * @param sources the locations of the files and directories that are applied; empty if the client
 *     does not say
 * @param origins the origin of each object in the manifests, if it is to be recorded
 * @param foundIn the name of the file of each object that was found by reading a directory
 */
public record Provenance(
    List<String> sources, Map<ObjectName, Origin> origins, Map<ObjectName, String> foundIn) {
  /** Says nothing about the manifests. */
  public static final Provenance UNKNOWN = new Provenance(List.of(), Map.of(), Map.of());

  public Provenance {
    sources = List.copyOf(sources);
    origins = Map.copyOf(origins);
    foundIn = Map.copyOf(foundIn);
  }
}
