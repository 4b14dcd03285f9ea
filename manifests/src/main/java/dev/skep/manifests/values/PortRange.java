package dev.skep.manifests.values;

/**
 * An inclusive range of port numbers.
 *
 * @param first the first port, from 0 to 65535
 * @param last the last port, which is not less than the first
 */
public record PortRange(int first, int last) {
  private static final int MAX_PORT = 65_535;
  private static final int MAX_DIGITS = 9;

  static PortRange parse(String text, String spec) throws InvalidValueException {
    int dash = text.indexOf('-');
    int first = port(dash < 0 ? text : text.substring(0, dash), spec);
    int last = dash < 0 ? first : port(text.substring(dash + 1), spec);
    if (last < first) {
      throw new InvalidValueException(
          "'"
              + spec
              + "': the range "
              + text
              + " ends before it starts; use "
              + last
              + "-"
              + first);
    }
    return new PortRange(first, last);
  }

  private static int port(String text, String spec) throws InvalidValueException {
    if (text.isEmpty()
        || text.length() > MAX_DIGITS
        || !text.chars().allMatch(character -> character >= '0' && character <= '9')) {
      throw new InvalidValueException(
          "invalid port '"
              + spec
              + "': use a value such as 8080, 8080:80, 53:53/udp or 8000-8010:8000-8010");
    }
    int port = Integer.parseInt(text);
    if (port > MAX_PORT) {
      throw new InvalidValueException(
          "port " + port + " is out of range; the maximum is " + MAX_PORT);
    }
    return port;
  }

  /** Returns the number of ports in the range. */
  public int size() {
    return last - first + 1;
  }
}
