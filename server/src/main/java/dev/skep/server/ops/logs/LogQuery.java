package dev.skep.server.ops.logs;

import dev.skep.api.value.ContainerId;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The options of a log request.
 *
 * @param stdout whether to include standard output
 * @param stderr whether to include standard error
 * @param follow whether to keep streaming new output
 * @param since the earliest timestamp to include
 * @param until the latest timestamp to include
 * @param tail the maximum number of lines per task; empty for all lines
 * @param details whether to include the attributes that the log driver adds to each line
 * @param grep the pattern that a line must contain; it applies after {@code tail}
 */
public record LogQuery(
    boolean stdout,
    boolean stderr,
    boolean follow,
    Optional<Instant> since,
    Optional<Instant> until,
    OptionalLong tail,
    boolean details,
    Optional<LogPattern> grep) {

  /** About a megabyte of typical lines. */
  private static final int MAX_SMALL_TAIL = 10_000;

  /** Creates a query without a search pattern. */
  public LogQuery(
      boolean stdout,
      boolean stderr,
      boolean follow,
      Optional<Instant> since,
      Optional<Instant> until,
      OptionalLong tail,
      boolean details) {
    this(stdout, stderr, follow, since, until, tail, details, Optional.empty());
  }

  /** Returns whether the query asks for nothing but the last lines of each task. */
  public boolean isPlainTail() {
    return tail.isPresent()
        && (tail.getAsLong() == 0 || (since.isEmpty() && until.isEmpty() && grep.isEmpty()));
  }

  /** Returns whether a node may send many lines, in a response that ends without waiting. */
  boolean mayBeLarge() {
    return !follow && grep.isEmpty() && tail.orElse(Long.MAX_VALUE) > MAX_SMALL_TAIL;
  }

  /** Returns a copy for a log that does not grow. */
  LogQuery withoutFollow() {
    return new LogQuery(stdout, stderr, false, since, until, tail, details, grep);
  }

  /** Returns a copy that resumes after the given timestamp, in nanoseconds since the epoch. */
  LogQuery resumingAfter(long nanos) {
    return new LogQuery(
        stdout,
        stderr,
        follow,
        Optional.of(LogTime.toInstant(nanos + 1)),
        until,
        NO_TAIL,
        details,
        grep);
  }

  /**
   * Returns whether the end of the requested time range has passed.
   *
   * @param now the current time in milliseconds since the epoch
   */
  boolean hasEnded(long now) {
    return until.filter(end -> end.toEpochMilli() < now).isPresent();
  }

  /**
   * Returns a copy of this query for a request that starts at the given time. Follow mode is
   * disabled if the requested time range has already ended.
   */
  LogQuery startingAt(long now) {
    return new LogQuery(
        stdout, stderr, follow && !hasEnded(now), since, until, tail, details, grep);
  }

  private static final OptionalLong NO_TAIL = OptionalLong.empty();

  /**
   * Returns a copy without the tail limit, for a task that started while logs were being followed.
   */
  LogQuery withoutTail() {
    return new LogQuery(stdout, stderr, follow, since, until, NO_TAIL, details, grep);
  }

  /** Returns a copy that omits the attributes that the log driver adds. */
  public LogQuery withoutDetails() {
    return new LogQuery(stdout, stderr, follow, since, until, tail, false, grep);
  }

  /** Returns the Docker Engine API path for this query. Timestamps are always requested. */
  String path(ContainerId container) {
    StringBuilder path =
        new StringBuilder("/containers/").append(container).append("/logs?timestamps=1");
    appendFlag(path, "stdout", stdout);
    appendFlag(path, "stderr", stderr);
    appendFlag(path, "follow", follow);
    appendFlag(path, "details", details);
    since.ifPresent(time -> path.append("&since=").append(seconds(time)));
    until.ifPresent(time -> path.append("&until=").append(seconds(time)));
    tail.ifPresent(lines -> path.append("&tail=").append(lines));
    return path.toString();
  }

  /** Returns the path at which a node's daemon serves this query. */
  String nodePath(String container) {
    StringBuilder path =
        new StringBuilder("/skep/v1/node/logs/")
            .append(LogSelector.encode(container))
            .append("?follow=")
            .append(follow)
            .append("&details=")
            .append(details);
    if (stdout != stderr) {
      path.append("&stream=").append(stdout ? "stdout" : "stderr");
    }
    since.ifPresent(time -> path.append("&since=").append(LogSelector.encode(time.toString())));
    until.ifPresent(time -> path.append("&until=").append(LogSelector.encode(time.toString())));
    tail.ifPresent(lines -> path.append("&tail=").append(lines));
    grep.ifPresent(pattern -> path.append("&grep=").append(LogSelector.encode(pattern.toString())));
    return path.toString();
  }

  private static void appendFlag(StringBuilder path, String name, boolean set) {
    if (set) {
      path.append('&').append(name).append("=1");
    }
  }

  private static String seconds(Instant time) {
    return String.format(java.util.Locale.ROOT, "%d.%09d", time.getEpochSecond(), time.getNano());
  }
}
