package dev.skep.net;

import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names of the network devices that implement an overlay network on each node. Each name contains
 * the network's VNI (1 to 16777215), so a device can be mapped back to its network. Device names
 * are limited to 15 bytes (IFNAMSIZ in linux/if.h).
 */
public final class DeviceNames {
  private static final Pattern MANAGED_DEVICE = Pattern.compile("skep-(?:vx|lb|in)(\\d{1,8})");

  private static final Pattern BRIDGE = Pattern.compile("skep(\\d{1,8})");

  /** The prefix of the names of all devices that skep creates on a host. */
  public static final String PREFIX = "skep";

  /** The VXLAN device that carries the VRRP advertisements for floating addresses. */
  public static final String VRRP = "skep-vrrp";

  private DeviceNames() {}

  /** Returns the VNI of the network that a bridge belongs to, or empty for any other device. */
  public static OptionalInt parseBridgeVni(String device) {
    Matcher name = BRIDGE.matcher(device);
    return name.matches() ? OptionalInt.of(Integer.parseInt(name.group(1))) : OptionalInt.empty();
  }

  /**
   * Returns the name of the bridge that the network's containers are attached to. The Docker Engine
   * finds the bridge through the network option {@code com.docker.network.bridge.name}.
   */
  public static String bridge(int vni) {
    return "skep" + vni;
  }

  /** Returns the name of the VXLAN device that connects the bridge to other nodes. */
  public static String tunnel(int vni) {
    return "skep-vx" + vni;
  }

  /** Returns the name of the bridge port that connects to the load balancer namespace. */
  public static String loadBalancer(int vni) {
    return "skep-lb" + vni;
  }

  /**
   * Returns the name of the device that carries published-port traffic from the host to the load
   * balancer.
   */
  public static String ingress(int vni) {
    return "skep-in" + vni;
  }

  /**
   * Returns the VNI of the network that a device belongs to. The result is empty for bridges and
   * for devices that {@link DataPlane} did not create.
   */
  public static OptionalInt parseVni(String device) {
    Matcher name = MANAGED_DEVICE.matcher(device);
    return name.matches() ? OptionalInt.of(Integer.parseInt(name.group(1))) : OptionalInt.empty();
  }
}
