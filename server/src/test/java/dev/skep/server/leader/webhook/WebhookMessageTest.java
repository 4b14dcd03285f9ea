package dev.skep.server.leader.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Bytes;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Notification;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WebhookMessageTest {
  private static final Event EVENT =
      Event.of(
          "test", Kind.NODE, Samples.id("n"), "n", EventReason.NODE_DOWN, "says \"no\"\n{{name}}");
  private static final Notification.Spec SPEC =
      DeliveryStateTest.spec("https://chat.example.com/hook");

  private static WebhookMessage message(Notification.Spec spec, String secret) {
    return message(spec, Bytes.utf8(secret));
  }

  private static WebhookMessage message(Notification.Spec spec, Bytes secret) {
    return WebhookMessage.of(spec, EVENT, _ -> secret, Instant.ofEpochSecond(1_700_000_000));
  }

  @Test
  void escapesEventMessageWithoutExpandingItsPlaceholders() {
    assertThat(message(SPEC, "").body()).isEqualTo("{\"text\":\"says \\\"no\\\"\\\\n{{name}}\"}");
  }

  @Test
  void signatureCoversTimestampAndBody() {
    WebhookMessage signed =
        message(SPEC.withBody("{\"a\":\"{{name}}\"}").withSigningKey("key"), "0123456789abcdef");
    // printf '1700000000.{"a":"n"}' | openssl dgst -sha256 -hmac 0123456789abcdef
    assertThat(signed.headers())
        .containsEntry("Skep-Timestamp", "1700000000")
        .containsEntry(
            "Skep-Signature",
            "sha256=3e3b46b103a9fd07eb97234659ab6249aaa9b13fb2910155a7dd6fa0d6187624");
  }

  @Test
  void rejectsPlainHttpUrlWhenCaIsSet() {
    Notification.Spec withCa = SPEC.withUrl("{{secret:hook}}").withCa("of ours");
    assertThat(message(withCa, "https://a/").url()).hasToString("https://a/");
    assertThatThrownBy(() -> message(withCa, "http://a/")).hasMessageContaining("'ca'");
  }

  @Test
  void acceptsBinarySecretAsSigningKeyButNotInBody() {
    Bytes binary = Bytes.of(new byte[] {0, (byte) 0xff, (byte) 0x80, (byte) 0xfe, '\n'});
    // printf '1700000000.{"a":"n"}' | openssl dgst -sha256 -mac hmac -macopt hexkey:00ff80fe0a
    assertThat(
            message(SPEC.withBody("{\"a\":\"{{name}}\"}").withSigningKey("key"), binary).headers())
        .containsEntry(
            "Skep-Signature",
            "sha256=716f0013232fd26f6ae851cfa400a934948bb0dee5f7537ec16d5f3fb636e658");
    assertThatThrownBy(() -> message(SPEC.withBody("{\"a\":\"{{secret:key}}\"}"), binary))
        .hasMessage("secret key must contain text in UTF-8");
  }

  @Test
  void stripsWhitespaceAroundSecret() {
    Notification.Spec spec = SPEC.withHeaders(Map.of("X-Key", "{{secret:key}}"));
    assertThat(message(spec, "\r\n top\r\n\n").headers()).containsEntry("X-Key", "top");
    Notification.Spec signed = SPEC.withSigningKey("key");
    assertThat(message(signed, "top\n").headers()).isEqualTo(message(signed, "top").headers());
  }

  @ParameterizedTest
  @CsvSource({
    "https://chat.example.com/hooks/{{secret:a}}, https://chat.example.com",
    "http://10.0.0.1:8080?key={{secret:a}}, http://10.0.0.1:8080",
    "https://{{secret:a}}/hook, the receiver",
    "https://chat.{{secret:a}}/hook, the receiver",
    "https://chat.example.com{{secret:a}}, the receiver"
  })
  void revealsReceiverAddressOnlyIfItHasNoSecrets(String url, String receiver) {
    assertThat(message(SPEC.withUrl(url), "top").receiver()).isEqualTo(receiver);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "top secret",
        "top\nsecret",
        "file:///top-secret",
        "https://top:secret@a/",
        "https://top:80800/",
        ""
      })
  void errorsDoNotContainSecretValues(String secret) {
    Notification.Spec spec = SPEC.withUrl("{{secret:hook}}");
    assertThatThrownBy(() -> message(spec, secret))
        .isInstanceOf(IllegalStateException.class)
        .hasNoCause()
        .message()
        .doesNotContain("top");
  }

  @Test
  void preventsHeaderInjectionThroughSecret() {
    Notification.Spec spec = SPEC.withHeaders(Map.of("X-Key", "{{secret:key}}"));
    assertThat(message(spec, "top").headers()).containsEntry("X-Key", "top");
    assertThatThrownBy(() -> message(spec, "top\r\nX-More: 1"))
        .hasMessage("header X-Key would contain a line break or another control character");
  }
}
