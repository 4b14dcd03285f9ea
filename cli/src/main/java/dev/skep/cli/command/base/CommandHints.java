package dev.skep.cli.command.base;

import java.util.List;
import java.util.stream.Stream;

/** The commands that users guess from other tools, and the commands that do the same in skep. */
public final class CommandHints {
  /**
   * Each row has the command groups, the guessed words, and the commands to suggest. The group
   * {@code skep} is the top level. In a suggestion, {@code %s} is the group.
   */
  private static final String TABLE =
      """
      skep | up | skep apply
      skep | deploy | skep apply, skep stack deploy
      skep | down destroy | skep delete
      skep | plan | skep diff
      skep | lint | skep validate
      skep | build | skep apply --build
      skep | compose | skep apply, skep render
      skep | restart | skep service restart SERVICE
      skep | stop | skep service scale SERVICE=0
      skep | stats | skep top
      skep | health | skep status
      skep | ui | skep dashboard
      skep | ssh shell attach | skep exec -it SERVICE sh
      skep | ls list | skep get KIND
      skep | inspect show | skep describe NAME
      skep | rm remove | skep delete STACK, skep service rm SERVICE
      skep | drain | skep node drain NODE
      skep | task tasks container containers pod pods | skep get tasks
      skep | policy policies | skep get policies
      skep | alert alerts | skep notification ls, skep status
      skep | ingress | skep get ingress
      skep | system | skep info, skep status
      skep | svc | skep service
      node | cordon pause | skep node update --availability pause NODE
      node | uncordon activate resume | skep node update --availability active NODE
      node | label | skep node update --label-add KEY=VALUE NODE
      node cluster | join | skep node add USER@HOST, skep swarm join
      node cluster | leave | skep node rm NODE, skep swarm leave
      service | redeploy | skep service restart SERVICE
      service | stop | skep service scale SERVICE=0
      service | start | skep service scale SERVICE=1
      service | exec | skep exec SERVICE COMMAND
      service | history | skep describe service SERVICE, skep stack history STACK
      stack | config | skep render --strict -f FILE
      stack | apply create update | skep apply -f FILE
      stack | diff | skep diff -f FILE
      stack | logs | skep logs STACK
      stack | restart | skep service restart SERVICE
      stack | restore | skep stack rollback STACK
      stack service node | events | skep events NAME
      stack service node | watch | skep watch NAME
      stack service node | wait | skep wait %s NAME
      stack job backup | describe inspect status show | skep describe %s NAME
      service node network secret config | describe status show | skep describe %s NAME
      git | describe inspect status show | skep describe gitsource NAME
      volume | describe show | skep volume inspect --pretty VOLUME
      volume | backup | skep backup run BACKUP
      volume job route | create add | skep apply -f FILE
      cluster swarm | status health | skep status
      cluster swarm | info inspect describe | skep describe cluster
      cluster swarm | ls list nodes | skep node ls
      node cluster | reboot | skep cluster maintain --reboot
      cluster | rm delete | skep cluster destroy
      cluster | init | skep cluster create USER@HOST, skep swarm init
      image | prune delete | skep image rm IMAGE
      image | build | skep apply --build
      context | show current inspect | skep context ls
      context | switch set | skep context use CONTEXT
      registry | add create | skep registry login
      registry | rm remove delete | skep registry logout
      token | rm remove delete | skep token revoke NAME
      """;

  private CommandHints() {}

  /**
   * One row of the table.
   *
   * @param groups the command groups in which the words are guessed
   * @param words the guessed names, which are not commands
   */
  public record Hint(List<String> groups, List<String> words, List<String> commands) {
    /** Returns the complete commands to suggest in one of the groups. */
    public List<String> commandsFor(String group) {
      return commands.stream().map(command -> command.replace("%s", group)).toList();
    }
  }

  /** Returns all hints. */
  public static List<Hint> all() {
    return TABLE.lines().map(CommandHints::parse).toList();
  }

  private static Hint parse(String row) {
    String[] cells = row.split("\\|", -1);
    return new Hint(split(cells[0], " "), split(cells[1], " "), split(cells[2], ","));
  }

  private static List<String> split(String cell, String separator) {
    return Stream.of(cell.split(separator, -1))
        .map(String::strip)
        .filter(item -> !item.isEmpty())
        .toList();
  }

  /** Returns the commands to suggest for a word in a group, or an empty list. */
  static List<String> find(String group, String word) {
    // Parse only the rows that can match, because a mistyped command must be reported quickly.
    return TABLE
        .lines()
        .filter(row -> row.contains(word))
        .map(CommandHints::parse)
        .filter(hint -> hint.groups().contains(group) && hint.words().contains(word))
        .findFirst()
        .map(hint -> hint.commandsFor(group))
        .orElse(List.of());
  }
}
