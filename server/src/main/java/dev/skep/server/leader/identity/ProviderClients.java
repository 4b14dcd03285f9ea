package dev.skep.server.leader.identity;

import dev.skep.api.Id;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.state.ClusterState;
import dev.skep.server.httpclient.HttpProxySettings;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;

/** Keeps one client, with its cached keys, for each provider that is in use. It is thread-safe. */
public final class ProviderClients {
  private final HttpProxySettings httpProxy;
  private final InstantSource clock;
  private final Map<Id, ProviderClient> clients = new HashMap<>();

  /**
   * @param clock the host's clock
   */
  public ProviderClients(HttpProxySettings httpProxy, InstantSource clock) {
    this.httpProxy = httpProxy;
    this.clock = clock;
  }

  /** Returns the client for a provider of the given state. */
  public synchronized ProviderClient of(ClusterState state, IdentityProvider provider) {
    clients.keySet().removeIf(id -> state.identityProvider(id).isEmpty());
    ProviderClient client = clients.get(provider.id());
    if (client == null || !client.spec().equals(provider.spec())) {
      client = new ProviderClient(provider.spec(), httpProxy, clock);
      clients.put(provider.id(), client);
    }
    return client;
  }
}
