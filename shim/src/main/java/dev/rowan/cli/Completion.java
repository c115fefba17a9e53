package dev.rowan.cli;

import dev.rowan.server.config.Arguments;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.UsageException;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Implements {@code rowan completion}. The scripts list all commands and flags, so completing a
 * word doesn't start a JVM.
 */
final class Completion {
  static final String HELP =
      """
      Usage: rowan completion bash|zsh
      Prints a script that completes Rowan's commands and flags. To use it in the current shell, run:
        source <(rowan completion bash)
      """;

  private static final String BASH =
      """
      _rowan() {
        local word=${COMP_WORDS[COMP_CWORD]} commands='COMMANDS' flags= actions=
        case ${COMP_WORDS[1]} in
      CASES  esac
        if [[ $word == -* ]]; then
          mapfile -t COMPREPLY < <(compgen -W "$flags" -- "$word")
        elif ((COMP_CWORD == 1)) || [[ ${COMP_WORDS[1]} == help ]]; then
          mapfile -t COMPREPLY < <(compgen -W "$commands" -- "$word")
        elif ((COMP_CWORD == 2)); then
          mapfile -t COMPREPLY < <(compgen -W "$actions" -- "$word")
        fi
      }
      complete -o default -F _rowan rowan
      """;

  private static final String ZSH =
      """
      #compdef rowan
      _rowan() {
        local subcommands='COMMANDS' flags= actions=
        case $words[2] in
      CASES  esac
        if [[ $PREFIX == -* ]]; then
          compadd -- ${=flags}
        elif ((CURRENT == 2)) || [[ $words[2] == help ]]; then
          compadd -- ${=subcommands}
        elif ((CURRENT == 3)) && [[ -n $actions ]]; then
          compadd -- ${=actions}
        else
          _files
        fi
      }
      if [[ $funcstack[1] == _rowan ]]; then _rowan "$@"; else compdef _rowan rowan; fi
      """;

  private Completion() {}

  static Invocation parse(Arguments given, Map<String, String> env) throws UsageException {
    Subcommand.COMPLETION.rejectExtraArguments(given, 1);
    String commands = words(Stream.concat(Stream.of(Subcommand.values()), Stream.of("help")));
    return new Invocation.Print(
        switch (String.join("", given.others())) {
          case "bash" -> BASH.replace("COMMANDS", commands).replace("CASES", cases());
          case "zsh" -> ZSH.replace("COMMANDS", commands).replace("CASES", cases());
          default -> throw new UsageException("completion needs a shell: bash or zsh");
        });
  }

  /** Returns the branches of a case statement that set the flags and actions of each command. */
  private static String cases() {
    StringBuilder cases = new StringBuilder();
    for (Subcommand command : Subcommand.values()) {
      // In a synopsis, lowercase words are literal, as in "list|verify".
      String actions = command.usage.matches("[a-z|]+") ? command.usage.replace('|', ' ') : "";
      cases.append(
          "    %s) flags='%s' actions='%s' ;;\n"
              .formatted(command, words(CommandFlag.of(command).stream()), actions));
    }
    String server = words(Stream.of(Flag.values()).filter(Flag::isSupported).map(Flag::dashed));
    return cases + "    *) flags='" + server + "' ;;\n";
  }

  private static String words(Stream<?> words) {
    return words.map(String::valueOf).collect(Collectors.joining(" "));
  }
}
