/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.tool;

import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.UsageException;
import dev.quorate.ctl.text.Quoted;
import java.util.Locale;
import org.apiguardian.api.API;

/** {@code completion}: prints a script that completes the command line in a shell. */
@API(status = API.Status.INTERNAL)
public final class CompletionCommand {
    private static final String BASH = """
        _%1$s() {
          local IFS=$'\\n' word=${COMP_WORDS[COMP_CWORD]}
          if [ "$word" = "=" ]; then word=; fi
          COMPREPLY=($(compgen -W "$(%1$s __complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2> /dev/null | cut -f 1)" -- "$word"))
        }
        complete -o default -F _%1$s %1$s
        """;

    private static final String ZSH = """
        #compdef %1$s
        _%1$s() {
          local -a found
          found=("${(@f)$(%1$s __complete -- "${(@)words[2,CURRENT]}" 2> /dev/null | sed -e 's/:/\\\\:/g' -e 's/\\t/:/')}")
          _describe '%1$s' found
        }
        if [ "$funcstack[1]" = "_%1$s" ]; then _%1$s "$@"; else compdef _%1$s %1$s; fi
        """;

    private static final String FISH = """
        complete -c %1$s -f -a '(%1$s __complete -- (commandline -opc)[2..-1] (commandline -ct) 2> /dev/null)'
        """;

    private static final String POWERSHELL = """
        Register-ArgumentCompleter -Native -CommandName '%1$s' -ScriptBlock {
            param($word, $line, $cursor)
            $words = @($line.CommandElements | Select-Object -Skip 1 | ForEach-Object { $_.ToString() })
            if ($word -eq '') { $words += '' }
            & %1$s __complete -- $words 2> $null | ForEach-Object {
                $parts = $_ -split "`t", 2
                [System.Management.Automation.CompletionResult]::new($parts[0], $parts[0], 'ParameterValue', "$($parts[-1]) ")
            }
        }
        """;

    private final String program;

    private CompletionCommand(String program) {
        this.program = program;
    }

    /**
     * Creates the command.
     *
     * @param program name of the program that the script completes
     */
    public static Command create(String program) {
        return new Command("completion [bash|zsh|fish|powershell]", "Prints a shell completion script")
                .description("""
                    Prints a shell completion script, which also completes keys.

                      bash:        source <(PROGRAM completion bash)
                      zsh:         PROGRAM completion zsh > "${fpath[1]}/_PROGRAM"
                      fish:        PROGRAM completion fish > ~/.config/fish/completions/PROGRAM.fish
                      PowerShell:  PROGRAM completion powershell | Out-String | Invoke-Expression\
                    """.replace("PROGRAM", program))
                .runs(new CompletionCommand(program)::run);
    }

    private void run(Arguments arguments, Console console) {
        if (arguments.count() != 1) {
            throw new UsageException("accepts 1 arg(s), received " + arguments.count());
        }
        String script = switch (arguments.text(0)) {
            case "bash" -> BASH;
            case "zsh" -> ZSH;
            case "fish" -> FISH;
            case "powershell" -> POWERSHELL;
            default ->
                throw new UsageException(
                        "invalid argument " + Quoted.of(arguments.text(0)) + " for \"" + program + " completion\"");
        };
        console.out().print(String.format(Locale.ROOT, script, program));
    }
}
