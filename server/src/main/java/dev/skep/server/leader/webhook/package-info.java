/**
 * Delivers events, alerts, and heartbeats to the webhooks and SMTP servers that notification
 * resources define. {@link dev.skep.server.leader.webhook.DeliveryState} determines which event is
 * due, {@link dev.skep.server.leader.webhook.WebhookMessage} builds the request, and {@link
 * dev.skep.server.leader.webhook.NotificationTask} sends it.
 *
 * <p>Only the leader sends webhooks. Each webhook receives its events in order, one at a time, and
 * a slow receiver does not delay the others. Values taken from secrets never appear in logs or
 * errors.
 */
@NullMarked
package dev.skep.server.leader.webhook;

import org.jspecify.annotations.NullMarked;
