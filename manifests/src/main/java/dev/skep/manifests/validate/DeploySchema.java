package dev.skep.manifests.validate;

import static dev.skep.manifests.validate.SharedSchemas.OPTIONS;
import static dev.skep.manifests.validate.SharedSchemas.PAIRS;
import static dev.skep.manifests.validate.ValueSchema.composeSpec;
import static dev.skep.manifests.validate.ValueSchema.integer;
import static dev.skep.manifests.validate.ValueSchema.listOf;
import static dev.skep.manifests.validate.ValueSchema.number;
import static dev.skep.manifests.validate.ValueSchema.objectSchema;
import static dev.skep.manifests.validate.ValueSchema.oneOf;
import static dev.skep.manifests.validate.ValueSchema.setOf;
import static dev.skep.manifests.validate.ValueSchema.text;

import dev.skep.manifests.validate.ValueSchema.ObjectSchema;

/** The schema of a service's {@code deploy} section. */
final class DeploySchema {
  private static final int UPDATE_ORDER_SINCE = 4;
  private static final int ROLLBACK_SINCE = 7;

  private static final ValueSchema GENERIC_RESOURCE =
      objectSchema()
          .with(
              objectSchema().with(text(), "kind").with(number(), "value"),
              "discrete_resource_spec");

  /** The schema of a device reservation, which is also used for the items of {@code gpus}. */
  static final ValueSchema DEVICE_REQUEST =
      objectSchema()
          .composeSpec(setOf(text()), "capabilities", "device_ids")
          .composeSpec(oneOf(text(), integer()), "count")
          .composeSpec(text(), "driver")
          .composeSpec(OPTIONS, "options");

  private static final ObjectSchema CPU_AND_MEMORY =
      objectSchema()
          .with(oneOf(text(), composeSpec(number())), "cpus")
          .with(text(Format.BYTES), "memory");

  private static final ValueSchema RESERVATIONS =
      CPU_AND_MEMORY
          .since(5, listOf(GENERIC_RESOURCE), "generic_resources")
          .composeSpec(listOf(DEVICE_REQUEST), "devices");

  static final ValueSchema RESOURCES =
      objectSchema()
          .with(CPU_AND_MEMORY.since(9, integer(), "pids"), "limits")
          .with(RESERVATIONS, "reservations");

  private static final ValueSchema RESTART_POLICY =
      objectSchema()
          .with(text(), "condition")
          .with(text(Format.DURATION), "delay")
          .with(integer(), "max_attempts")
          .with(text(Format.DURATION), "window");

  static final ObjectSchema PLACEMENT =
      objectSchema()
          .with(listOf(text()), "constraints")
          .since(3, listOf(objectSchema().with(text(), "spread")), "preferences")
          .since(8, integer(), "max_replicas_per_node");

  /** The schema of the entire {@code deploy} section. */
  static final ValueSchema DEPLOY =
      objectSchema()
          .with(text(), "mode")
          .with(integer(), "replicas")
          .since(2, text(), "endpoint_mode")
          .with(PAIRS, "labels")
          .with(updatePolicy(UPDATE_ORDER_SINCE), "update_config")
          .since(ROLLBACK_SINCE, updatePolicy(ROLLBACK_SINCE), "rollback_config")
          .with(RESOURCES, "resources")
          .with(RESTART_POLICY, "restart_policy")
          .with(PLACEMENT, "placement");

  private DeploySchema() {}

  /** Returns a schema that also has the keys of {@code x-skep.placement}. */
  static ValueSchema withPlacementRules(ObjectSchema base) {
    ObjectSchema weighted = objectSchema().with(integer(), "weight");
    return base.with(listOf(text()), "require")
        .with(
            listOf(oneOf(text(), weighted.with(text(), "expression").requiring("expression"))),
            "prefer")
        .with(
            listOf(oneOf(text(), weighted.with(text(), "service", "per").requiring("service"))),
            "with",
            "apart")
        .with(text(), "dedicated");
  }

  private static ValueSchema updatePolicy(int orderSince) {
    return objectSchema()
        .with(integer(), "parallelism")
        .with(text(Format.DURATION), "delay")
        .with(text(), "failure_action")
        .with(text(Format.DURATION), "monitor")
        .with(number(), "max_failure_ratio")
        .since(orderSince, text(Format.UPDATE_ORDER), "order");
  }
}
