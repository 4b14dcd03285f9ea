package dev.skep.api.engine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Validates options of the built-in log drivers in the same way as Docker Engine 20.10 to 28 does
 * when it creates a container. Checks that depend on an engine's configured defaults, such as
 * dependencies between options, are left to the engine.
 */
public final class LogOptions {
  private static final String NONE = "none";

  /**
   * Log options that all log drivers support. They configure the delivery mode and the local cache
   * that {@code docker logs} reads.
   */
  private static final List<String> COMMON =
      List.of(
          "mode",
          "max-buffer-size",
          "cache-disabled",
          "cache-max-size",
          "cache-max-file",
          "cache-compress");

  private static final List<String> ROTATION = List.of("max-size", "max-file", "compress");
  private static final List<String> ATTRIBUTES =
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

  /**
   * Supported options by driver. Only drivers whose options are fully known for all engine versions
   * are listed.
   */
  private static final Map<String, List<String>> OPTIONS_BY_DRIVER =
      Map.of(
          "json-file", concat(COMMON, ROTATION, ATTRIBUTES),
          "local", concat(COMMON, ROTATION),
          "journald", concat(COMMON, ATTRIBUTES),
          "syslog", concat(COMMON, ATTRIBUTES, SYSLOG),
          "gelf", concat(COMMON, ATTRIBUTES, GELF));

  private static final List<String> ALL_OPTIONS =
      concat(COMMON, ROTATION, ATTRIBUTES, SYSLOG, GELF);

  /** The built-in log drivers on Linux, plus the usual name of the popular Loki plugin. */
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
  private static final Pattern BOOLEAN_PATTERN =
      Pattern.compile("1|t|T|TRUE|true|True|0|f|F|FALSE|false|False");
  private static final Pattern FALSE_PATTERN = Pattern.compile("0|f|F|FALSE|false|False");
  private static final Pattern FACILITY =
      Pattern.compile(
          "kern|user|mail|daemon|auth|syslog|lpr|news|uucp|cron|authpriv|ftp|local[0-7]"
              + "|[01]?[0-9]|2[0-3]");
  private static final Pattern ADDRESS =
      Pattern.compile("(?:tcp|tcp\\+tls|udp|unix|unixgram)://.*");

  private LogOptions() {}

  /**
   * Returns an error message with a suggestion if a log driver name looks misspelled. Returns empty
   * if the driver is known or could be a plugin.
   */
  public static Optional<String> validateDriver(String name) {
    if (name.isEmpty() || DRIVERS.contains(name) || name.contains(":") || name.contains("/")) {
      return Optional.empty();
    }
    return SpellingSuggester.findClosest(name, DRIVERS)
        .map(known ->
            "unknown log driver '%s'; did you mean '%s'? To use a plugin, specify '%s:latest'"
                .formatted(name, known, name));
  }

  /**
   * Validates a log option. Returns an error message with a suggested fix, or empty if the option
   * is valid or only the engine can check it.
   *
   * @param driverName the log driver name, or an empty string for the engine's default driver
   */
  public static Optional<String> validateOption(String driverName, String name, String value) {
    if (driverName.equals(NONE)) {
      return Optional.empty();
    }
    Collection<String> known = OPTIONS_BY_DRIVER.get(driverName);
    if (known == null) {
      // This driver's options are unknown, but no driver spells the standard options with
      // underscores.
      String hyphenated = name.replace('_', '-');
      return !hyphenated.equals(name) && ALL_OPTIONS.contains(hyphenated)
          ? Optional.of(unknownOptionMessage(driverName, name, ALL_OPTIONS))
          : Optional.empty();
    }
    return known.contains(name)
        ? expectedValue(driverName, name, value)
            .map(expectedValue ->
                "log option '" + name + "' must be " + expectedValue + ", not '" + value + "'")
        : Optional.of(unknownOptionMessage(driverName, name, known));
  }

  /**
   * Returns a warning with a suggested fix if a combination of options is likely to fail, or empty
   * otherwise. This is not an error because the engine's configured defaults may make the
   * combination work.
   */
  public static Optional<String> findWarning(String driverName, Map<String, String> options) {
    boolean compresses = !FALSE_PATTERN.matcher(options.getOrDefault("compress", "true")).matches();
    return driverName.equals("local")
            && options.getOrDefault("max-file", "").equals("1")
            && compresses
        ? Optional.of(
            "the local log driver compresses rotated files and fails to start when max-file is 1;"
                + " add compress: \"false\" or set max-file to at least 2")
        : Optional.empty();
  }

  private static String unknownOptionMessage(
      String driverName, String name, Collection<String> known) {
    String suggestion = SpellingSuggester.suggestion(name, known);
    return (driverName.isEmpty() ? "log drivers have" : "log driver " + driverName + " has")
        + " no option '"
        + name
        + "'"
        + (suggestion.isEmpty() ? "; supported options: " + String.join(", ", known) : suggestion);
  }

  /**
   * Returns a description of the expected value if the given value is invalid, or empty if it is
   * valid.
   */
  private static Optional<String> expectedValue(String driverName, String name, String value) {
    return switch (name) {
      case "max-size" ->
          expectUnless(
              SIZE.matcher(value).matches()
                  && !(driverName.equals("json-file") && ZERO.matcher(value).matches()),
              "a size such as 10m");
      case "max-buffer-size", "cache-max-size" ->
          expectUnless(SIZE.matcher(value).matches(), "a size such as 4m");
      case "max-file", "cache-max-file" ->
          expectUnless(
              COUNT.matcher(value).matches()
                  && !(driverName.equals("json-file") && ZERO.matcher(value).matches()),
              "a number of files such as 3");
      case "compress", "cache-disabled", "cache-compress" ->
          expectUnless(
              BOOLEAN_PATTERN.matcher(value).matches()
                  || value.isEmpty() && name.startsWith("cache-"),
              "true or false");
      case "mode" ->
          expectUnless(
              Set.of("", "blocking", "non-blocking").contains(value), "blocking or non-blocking");
      case "syslog-facility" ->
          expectUnless(
              value.isEmpty() || FACILITY.matcher(value).matches(),
              "a facility such as daemon or local0");
      case "syslog-format" ->
          expectUnless(
              Set.of("", "rfc3164", "rfc5424", "rfc5424micro").contains(value),
              "rfc3164, rfc5424 or rfc5424micro");
      case "syslog-address" ->
          expectUnless(
              value.isEmpty() || ADDRESS.matcher(value).matches(),
              "an address such as udp://logs.example:514");
      default -> Optional.empty();
    };
  }

  private static Optional<String> expectUnless(boolean valid, String expectedValue) {
    return valid ? Optional.empty() : Optional.of(expectedValue);
  }

  @SafeVarargs
  private static List<String> concat(List<String>... lists) {
    List<String> all = new ArrayList<>();
    for (List<String> list : lists) {
      all.addAll(list);
    }
    return List.copyOf(all);
  }
}
