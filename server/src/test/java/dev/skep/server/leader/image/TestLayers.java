package dev.skep.server.leader.image;

import dev.skep.server.cluster.data.InMemoryDataConnections;
import java.util.Optional;

/** Wraps the layer store of a node that has no engine. */
public final class TestLayers {
  private TestLayers() {}

  public static LocalLayers local(
      FileLayerStore store, boolean self, InMemoryDataConnections data) {
    return new LocalLayers(store, _ -> self, Optional::empty, data, data);
  }

  public static ImageNode node(FileLayerStore store) {
    return new ImageNode(store, local(store, false, new InMemoryDataConnections()).transfers());
  }
}
