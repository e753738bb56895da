using System.CommandLine;
using Gossip.Host.Contracts;

namespace Gossip.Host.Commands;

/// <summary>
/// <c>gossip completions SHELL</c>: prints a script that lets a shell complete commands and
/// options. The script asks <c>gossip</c> itself, so it fits every later version.
/// </summary>
internal static class CompletionsCommand
{
    private const string Bash = """
        _gossip() {
            local IFS=$'\n'
            COMPREPLY=($(compgen -W "$(gossip "[suggest:$COMP_POINT]" "$COMP_LINE" 2> /dev/null)" \
                -- "${COMP_WORDS[COMP_CWORD]}"))
        }
        complete -o bashdefault -o default -F _gossip gossip
        """;

    private const string Zsh = """
        _gossip() {
            compadd -- ${(f)"$(gossip "[suggest:$CURSOR]" "$BUFFER" 2> /dev/null)"}
            [[ $compstate[nmatches] -gt 0 ]] || _files
        }
        compdef _gossip gossip
        """;

    private const string Fish = """
        function _gossip
            set -l line (commandline -cp)
            gossip "[suggest:"(string length -- $line)"]" $line 2> /dev/null
        end
        complete -c gossip -a '(_gossip)'
        """;

    private static readonly SortedDictionary<string, string> Scripts = new(StringComparer.Ordinal)
    {
        ["bash"] = Bash,
        ["fish"] = Fish,
        ["zsh"] = Zsh,
    };

    public static Command Create()
    {
        var shell = Inputs.Argument("SHELL", "The shell.");
        shell.AcceptOnlyFromAmong([.. Scripts.Keys]);
        return new Command("completions",
            CommandHelp.Of(
                "Prints a completion script for a shell.",
                "For bash or zsh, add source <(gossip completions SHELL) to ~/.bashrc or ~/.zshrc. "
                + "For fish, save the script as ~/.config/fish/completions/gossip.fish.",
                "gossip completions bash"))
        {
            shell,
        }.Does((result, terminal, _) =>
        {
            terminal.Print(Scripts[result.GetValue(shell)!]);
            return Task.FromResult(ExitCode.Done);
        });
    }
}
