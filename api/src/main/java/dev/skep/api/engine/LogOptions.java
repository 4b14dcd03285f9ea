package dev.skep.api.engine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The options of the engine's own log drivers, as Docker Engine 20.10 to 28 check them when they
 * make a container. What depends on an engine's own defaults, such as which options need each
 * other, is left to it.
 */
public final class LogOptions {
  private static final String NONE = "none";

  /** Of every driver: how its lines reach it, and the copy that {@code docker logs} reads. */
  private static final List<String> COMMON =
      List.of(
          "mode",
          "max-buffer-size",
          "cache-disabled",
          "cache-max-size",
          "cache-max-file",
          "cache-compress");

  private static final List<String> ROTATION = List.of("max-size", "max-file", "compress");
  private static final List<String> FACTS =
      List.of("labels", "labels-regex", "env", "env-regex", "tag");
  private static final List<String> SYSLOG =
      List.of(
          "syslog-address",
          "syslog-facility",
          "syslog-format",
          "syslog-tls-ca-cert",
          "syslog-tls-cert",
          "syslog-tls-key",
          "syslog-tls-skip-verify");
  private static final List<String> GELF =
      List.of(
          "gelf-address",
          "gelf-compression-level",
          "gelf-compression-type",
          "gelf-tcp-max-reconnect",
          "gelf-tcp-reconnect-delay");

  /** Options by driver, for those that have no others in any of the engine's versions. */
  private static final Map<String, List<String>> BY_DRIVER =
      Map.of(
          "json-file", together(COMMON, ROTATION, FACTS),
          "local", together(COMMON, ROTATION),
          "journald", together(COMMON, FACTS),
          "syslog", together(COMMON, FACTS, SYSLOG),
          "gelf", together(COMMON, FACTS, GELF));

  private static final List<String> ALL = together(COMMON, ROTATION, FACTS, SYSLOG, GELF);

  /** The engine's own on Linux, and the usual name of a widespread plugin. */
  private static final List<String> DRIVERS =
      List.of(
          NONE,
          "json-file",
          "local",
          "journald",
          "syslog",
          "gelf",
          "fluentd",
          "awslogs",
          "gcplogs",
          "splunk",
          "loki");

  private static final Pattern SIZE =
      Pattern.compile(
          "(?:[0-9]+(?:\\.[0-9]*)?|\\.[0-9]+) ?(?:[kmgtp]i?)?b?", Pattern.CASE_INSENSITIVE);
  private static final Pattern ZERO = Pattern.compile("0+(?:\\.0+)?[^0-9]*");
  private static final Pattern COUNT = Pattern.compile("\\+?[0-9]{1,18}");
  private static final Pattern FLAG =
      Pattern.compile("1|t|T|TRUE|true|True|0|f|F|FALSE|false|False");
  private static final Pattern NO = Pattern.compile("0|f|F|FALSE|false|False");
  private static final Pattern FACILITY =
      Pattern.compile(
          "kern|user|mail|daemon|auth|syslog|lpr|news|uucp|cron|authpriv|ftp|local[0-7]"
              + "|[01]?[0-9]|2[0-3]");
  private static final Pattern ADDRESS =
      Pattern.compile("(?:tcp|tcp\\+tls|udp|unix|unixgram)://.*");

  private LogOptions() {}

  /**
   * Why the name of a log driver is taken for a misspelling, with the way out; empty when it is a
   * known one or may be a plugin's.
   */
  public static Optional<String> driver(String name) {
    if (name.isEmpty() || DRIVERS.contains(name) || name.contains(":") || name.contains("/")) {
      return Optional.empty();
    }
    return Spelling.closest(name, DRIVERS)
        .map(known ->
            "the log driver '%s' is unknown; did you mean '%s'? For a plugin write '%s:latest'"
                .formatted(name, known, name));
  }

  /**
   * Why an engine would refuse an option, with the way out; empty when it would not, or when only
   * the engine can tell.
   *
   * @param driver its name; empty is the engine's default, whichever that is
   */
  public static Optional<String> problem(String driver, String name, String value) {
    if (driver.equals(NONE)) {
      return Optional.empty();
    }
    Collection<String> known = BY_DRIVER.get(driver);
    if (known == null) {
      // Whose options are not known here: but none spells them with underscores.
      String spelt = name.replace('_', '-');
      return !spelt.equals(name) && ALL.contains(spelt)
          ? Optional.of(unknown(driver, name, ALL))
          : Optional.empty();
    }
    return known.contains(name)
        ? wanted(driver, name, value)
            .map(wanted -> "the log option '" + name + "' is " + wanted + ", not '" + value + "'")
        : Optional.of(unknown(driver, name, known));
  }

  /**
   * What hardly works together, with the way out; empty when all does. An engine may have defaults
   * of its own that make it work.
   */
  public static Optional<String> doubt(String driver, Map<String, String> options) {
    boolean compresses = !NO.matcher(options.getOrDefault("compress", "true")).matches();
    return driver.equals("local") && options.getOrDefault("max-file", "").equals("1") && compresses
        ? Optional.of(
            "the log driver local compresses the files that it has closed and does not start with a"
                + " single one; add compress: \"false\", or allow 2 files")
        : Optional.empty();
  }

  private static String unknown(String driver, String name, Collection<String> known) {
    String suggestion = Spelling.suggestion(name, known);
    return (driver.isEmpty() ? "log drivers have" : "the log driver " + driver + " has")
        + " no option '"
        + name
        + "'"
        + (suggestion.isEmpty() ? "; known are " + String.join(", ", known) : suggestion);
  }

  /** What belongs in the place of a value that is wrong. */
  private static Optional<String> wanted(String driver, String name, String value) {
    return switch (name) {
      case "max-size" ->
          unless(
              SIZE.matcher(value).matches()
                  && !(driver.equals("json-file") && ZERO.matcher(value).matches()),
              "a size such as 10m");
      case "max-buffer-size", "cache-max-size" ->
          unless(SIZE.matcher(value).matches(), "a size such as 4m");
      case "max-file", "cache-max-file" ->
          unless(
              COUNT.matcher(value).matches()
                  && !(driver.equals("json-file") && ZERO.matcher(value).matches()),
              "a number of files such as 3");
      case "compress", "cache-disabled", "cache-compress" ->
          unless(
              FLAG.matcher(value).matches() || value.isEmpty() && name.startsWith("cache-"),
              "true or false");
      case "mode" ->
          unless(
              Set.of("", "blocking", "non-blocking").contains(value), "blocking or non-blocking");
      case "syslog-facility" ->
          unless(
              value.isEmpty() || FACILITY.matcher(value).matches(),
              "a facility such as daemon or local0");
      case "syslog-format" ->
          unless(
              Set.of("", "rfc3164", "rfc5424", "rfc5424micro").contains(value),
              "rfc3164, rfc5424 or rfc5424micro");
      case "syslog-address" ->
          unless(
              value.isEmpty() || ADDRESS.matcher(value).matches(),
              "an address such as udp://logs.example:514");
      default -> Optional.empty();
    };
  }

  private static Optional<String> unless(boolean good, String wanted) {
    return good ? Optional.empty() : Optional.of(wanted);
  }

  @SafeVarargs
  private static List<String> together(List<String>... some) {
    List<String> all = new ArrayList<>();
    for (List<String> each : some) {
      all.addAll(each);
    }
    return List.copyOf(all);
  }
}
