package dev.skep.server.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import io.vertx.core.MultiMap;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Fuzzes the headers of a request to the dashboard's port. Each line of the input is a header. */
class BrowserRequestFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.utf8(
        "Host:a:2443\nOrigin:https://a:2443\nCookie:x=\"; __Host-skep-session=c\nSkep-Session-Key:k",
        "Host:[::1]\nSec-Fetch-Site:same-site\nSec-WebSocket-Protocol:skep, k\nCookie:__Host-skep-session=c");
  }

  @Override
  public boolean check(byte[] input) {
    String text = new String(input, StandardCharsets.ISO_8859_1);
    MultiMap headers = MultiMap.caseInsensitiveMultiMap();
    text.lines()
        .map(line -> line.split(":", 2))
        .filter(parts -> parts.length == 2)
        .forEach(parts -> headers.add(parts[0], parts[1]));

    BrowserRequest request = BrowserRequest.of(headers);

    assertThat(text).contains(request.cookie(), request.key());
    if (request.isSameOrigin() && !request.host().isEmpty()) {
      assertThat(headers.getAll("Origin")).allMatch(("https://" + headers.get("Host"))::equals);
    }
    return !request.cookie().isEmpty();
  }
}
