package dev.skep.admission.notification;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.intent.DesiredNotification;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Notification;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class NotificationAdmissionTest {
  private final AdmissionFixture fixture =
      AdmissionFixture.with(
          new Mutation.EmitEvent(
              Event.of("test", Kind.NODE, Samples.id("n"), "n", EventReason.SCALED_UP, "once")
                  .withReason("Tested")));

  private void apply(String url) {
    Notification.Spec spec =
        new Notification.Spec(url, List.of(), List.of(), List.of(), "{}", Map.of(), "", "");
    DesiredObjects desired = DesiredObjects.of(new DesiredNotification("chat", Map.of(), spec));
    fixture.request((state, request) ->
        ApplySetAdmission.apply(
            state,
            request,
            desired,
            StagedPayloads.none(),
            new ApplyOptions(Optional.of("all"), true, List.of())));
  }

  private Notification chat() {
    return (Notification) fixture.state().resources(Kind.NOTIFICATION).findFirst().orElseThrow();
  }

  private void recordDelivery(Notification notification) {
    fixture.request((state, request) ->
        NotificationAdmission.recordDeliveries(state, request, List.of(notification)));
  }

  @Test
  void newNotificationStartsAtLatestEvent() {
    apply("https://a");
    assertThat(chat().lastSentEvent()).isEqualTo(1);
  }

  @Test
  void emitsOneEventForRepeatedDeliveryFailures() {
    apply("https://a");
    recordDelivery(chat().withProblem("it is down"));
    assertThat(fixture.lastEvent().reason()).isEqualTo("NotificationFailed");
    long events = fixture.state().events().count();
    recordDelivery(chat().withProblem("it answers 500").withLastSentEvent(2));
    assertThat(fixture.state().events().count()).isEqualTo(events);
    assertThat(chat().problem()).isEqualTo("it answers 500");
  }

  @Test
  void updateKeepsEventPositionAndClearsError() {
    apply("https://a");
    Notification before = chat().withProblem("it is down").withLastSentEvent(7);
    recordDelivery(before);
    apply("https://b");
    assertThat(chat().lastSentEvent()).isEqualTo(7);
    assertThat(chat().problem()).isEmpty();
    recordDelivery(before.withLastSentEvent(8));
    assertThat(chat().lastSentEvent()).isEqualTo(7);
  }
}
