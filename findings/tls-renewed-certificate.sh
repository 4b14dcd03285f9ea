#!/usr/bin/env bash
# After a client renews its certificate, the server still sees the old certificate.
#
# Affects Vert.x 5.1.6 on JDK 25 with mutual TLS 1.3. The client's key manager always returns the current certificate, so a
# renewal should not require a new client. However, the JDK resumes the TLS session on the next connection without calling
# the key manager. On the server, sslSession().getPeerCertificates() returns the certificate from the first handshake, even
# hours after the renewal. No error is raised or logged. Only a new client, with a new SSLContext, presents the new certificate.
#
# Observed: "CN=old" on the first connection, "CN=old" after the renewal, and "CN=new" with a new client.
# Requires JDK 25 and Maven. Downloads Vert.x from Maven Central to a temporary directory. Fails if the behavior changes.
set -euo pipefail

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId><version>5.1.6</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>2.0.7</version></dependency>
  </dependencies>
</project>
POM
mvn -q --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=lib

java=${JAVA_HOME:+$JAVA_HOME/bin/}
for name in server old new; do
  "${java}keytool" -genkeypair -alias "$name" -keyalg EC -dname "CN=$name" -validity 30 \
    -storetype PKCS12 -keystore "$name.p12" -storepass password 2>/dev/null
  "${java}keytool" -exportcert -alias "$name" -keystore "$name.p12" -storepass password -file "$name.cer" 2>/dev/null
  "${java}keytool" -importcert -noprompt -alias "$name" -file "$name.cer" \
    -storetype PKCS12 -keystore trusted.p12 -storepass password 2>/dev/null
done

cat > Renewal.java <<'JAVA'
import io.vertx.core.Vertx;
import io.vertx.core.http.*;
import io.vertx.core.net.*;
import java.io.FileInputStream;
import java.net.Socket;
import java.security.*;
import java.security.cert.X509Certificate;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.*;

class Renewal {
  static volatile String present = "old";

  /** A key manager that always presents the current certificate. */
  static class Renewed extends X509ExtendedKeyManager {
    KeyStore store() throws GeneralSecurityException {
      try (var in = new FileInputStream(present + ".p12")) {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(in, "password".toCharArray());
        return store;
      } catch (java.io.IOException e) {
        throw new KeyStoreException(e);
      }
    }
    public X509Certificate[] getCertificateChain(String alias) {
      try {
        return new X509Certificate[] {(X509Certificate) store().getCertificate(present)};
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException(e);
      }
    }
    public PrivateKey getPrivateKey(String alias) {
      try {
        return (PrivateKey) store().getKey(present, "password".toCharArray());
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException(e);
      }
    }
    public String[] getClientAliases(String type, Principal[] issuers) { return new String[] {"node"}; }
    public String[] getServerAliases(String type, Principal[] issuers) { return new String[] {"node"}; }
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) { return "node"; }
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) { return "node"; }
    public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) { return "node"; }
  }

  static PfxOptions file(String name) {
    return new PfxOptions().setPath(name).setPassword("password");
  }

  static HttpClient client(Vertx vertx) {
    return vertx.createHttpClient(
        new HttpClientOptions().setSsl(true).setVerifyHost(false).setKeepAlive(false)
            .setEnabledSecureTransportProtocols(Set.of("TLSv1.3"))
            .setKeyCertOptions(KeyCertOptions.wrap(new Renewed())).setTrustOptions(file("trusted.p12")));
  }

  static String seen(HttpClient client, int port) throws Exception {
    return client.request(HttpMethod.GET, port, "127.0.0.1", "/")
        .compose(HttpClientRequest::send).compose(HttpClientResponse::body)
        .toCompletionStage().toCompletableFuture().get(30, TimeUnit.SECONDS).toString();
  }

  public static void main(String[] arguments) throws Exception {
    Vertx vertx = Vertx.vertx();
    HttpServer server = vertx.createHttpServer(
            new HttpServerOptions().setSsl(true).setClientAuth(ClientAuth.REQUIRED)
                .setEnabledSecureTransportProtocols(Set.of("TLSv1.3"))
                .setKeyCertOptions(file("server.p12")).setTrustOptions(file("trusted.p12")))
        .requestHandler(request -> {
          try {
            X509Certificate peer =
                (X509Certificate) request.connection().sslSession().getPeerCertificates()[0];
            request.response().end(peer.getSubjectX500Principal().getName());
          } catch (SSLPeerUnverifiedException e) {
            request.response().end("nobody");
          }
        })
        .listen(0, "127.0.0.1").toCompletionStage().toCompletableFuture().get(30, TimeUnit.SECONDS);
    HttpClient client = client(vertx);
    String first = seen(client, server.actualPort());
    present = "new";
    String renewed = seen(client, server.actualPort());
    String another = seen(client(vertx), server.actualPort());
    System.out.println(first + " " + renewed + " " + another);
    System.exit(0);
  }
}
JAVA
seen=$(timeout 120 "${java}java" -cp 'lib/*' Renewal.java 2>/dev/null)
echo "first connection, after the renewal, with a new client: $seen"
[ "$seen" = "CN=old CN=old CN=new" ]
