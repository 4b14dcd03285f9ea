package dev.skep.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.docker.NodeResponse;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.NodeView;
import org.junit.jupiter.api.Test;

/** Checks that the output for a node matches {@code docker node inspect} field by field. */
class SwarmNodeTest {
  private static final String ROOT =
      """
      -----BEGIN CERTIFICATE-----
      MIIBejCCAR+gAwIBAgIUAekYxhaLS6D/DmgnqdeKDxtNXJQwCgYIKoZIzj0EAwIw
      EjEQMA4GA1UEAwwHc2tlcC1jYTAeFw0yNjEyMTgyMzU5MjdaFw00NjEyMTMyMzU5
      MjdaMBIxEDAOBgNVBAMMB3NrZXAtY2EwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
      AASD3zLXfufaZDH85aHBPr5IewHZ2YMlL0jwEBb56VIpnkLG1zWHC0h2Wo1Aa123
      NhU3tPv0E7pwfoCTnUqw4isuo1MwUTAdBgNVHQ4EFgQU3fuRMvZWwd8zBtikoZPg
      dHSgqT8wHwYDVR0jBBgwFoAU3fuRMvZWwd8zBtikoZPgdHSgqT8wDwYDVR0TAQH/
      BAUwAwEB/zAKBggqhkjOPQQDAgNJADBGAiEAjAiYRi65bIsDZ9oyDha7cku3seK6
      cIb8A89VZkZ/RA0CIQDfkDy8MfiIADiGNqHRcb9BR63bxP1/SsDrA9/+e/GhiQ==
      -----END CERTIFICATE-----
      """;

  private static final String SUBJECT = "MBIxEDAOBgNVBAMMB3NrZXAtY2E=";
  private static final String PUBLIC_KEY =
      "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEg98y137n2mQx/OWhwT6+SHsB2dmD"
          + "JS9I8BAW+elSKZ5Cxtc1hwtIdlqNQGtdtzYVN7T79BO6cH6Ak51KsOIrLg==";

  private static Tree detail(String manager) {
    String node =
        """
        {"id":"n1","hostname":"node-1","self":true,"role":"manager","availability":"drain",
         "state":"ready","message":"","address":"10.0.0.1","manager":%s,
         "labels":{"ROOM":"N1"},"host":{"hostname":"node-1","os":"linux","architecture":"x86_64",
         "nanoCpus":2000000000,"memoryBytes":1024,"genericResources":{"gpu":2},
         "engineVersion":"28.5.2","engineLabels":{"disk":"ssd"},
         "plugins":["Log/json-file","Volume/local"],"runtime":"docker"},"version":9,
         "createdAt":"2026-11-20T12:00:00Z","updatedAt":"2026-11-20T12:00:01Z"}\
        """;
    return JsonReader.read(
        "{\"node\":"
            + node.formatted(manager)
            + ",\"trustRoot\":"
            + JsonWriter.compact(Tree.of(ROOT))
            + ",\"issuer\":"
            + JsonWriter.compact(Tree.of(ROOT))
            + "}");
  }

  private static Tree toSwarmJson(Tree detail) {
    return NodeResponse.of(RecordMapper.read(detail, NodeView.Detail.class));
  }

  @Test
  void usesSwarmFieldNamesAndOrder() {
    Tree leader =
        detail("{\"leader\":true,\"reachability\":\"reachable\",\"address\":\"10.0.0.1:2377\"}");

    assertThat(JsonWriter.compact(toSwarmJson(leader)))
        .isEqualTo(
            """
            {"ID":"n1","Version":{"Index":9},"CreatedAt":"2026-11-20T12:00:00Z",\
            "UpdatedAt":"2026-11-20T12:00:01Z",\
            "Spec":{"Labels":{"ROOM":"N1"},"Role":"manager","Availability":"drain"},\
            "Description":{"Hostname":"node-1",\
            "Platform":{"Architecture":"x86_64","OS":"linux"},\
            "Resources":{"NanoCPUs":2000000000,"MemoryBytes":1024,\
            "GenericResources":[{"DiscreteResourceSpec":{"Kind":"gpu","Value":2}}]},\
            "Engine":{"EngineVersion":"28.5.2","Labels":{"disk":"ssd"},\
            "Plugins":[{"Type":"Log","Name":"json-file"},{"Type":"Volume","Name":"local"}]},\
            "TLSInfo":{"TrustRoot":%s,"CertIssuerSubject":"%s","CertIssuerPublicKey":"%s"}},\
            "Status":{"State":"ready","Addr":"10.0.0.1"},\
            "ManagerStatus":{"Leader":true,"Reachability":"reachable","Addr":"10.0.0.1:2377"}}\
            """
                .formatted(JsonWriter.compact(Tree.of(ROOT)), SUBJECT, PUBLIC_KEY));
  }

  @Test
  void exposesManagerStatusOfWorkerOnlyToTemplates() {
    Tree worker = toSwarmJson(detail("null"));

    assertThat(worker.fields()).doesNotContainKey("ManagerStatus");
    assertThat(worker.at("ManagerStatus").at("Reachability").text()).isEmpty();
  }

  @Test
  void prettyOutputShowsCertificateIssuer() {
    NodeView.Detail read = RecordMapper.read(detail("null"), NodeView.Detail.class);

    assertThat(NodePrettyPrinter.format(read))
        .contains(
            "Engine Version:\t\t28.5.2\nEngine Labels:\n - disk=ssd\nTLS Info:\n TrustRoot:\n")
        .endsWith(
            "-----END CERTIFICATE-----\n\n Issuer Subject:\t"
                + SUBJECT
                + "\n Issuer Public Key:\t"
                + PUBLIC_KEY
                + "\n\n");
  }
}
