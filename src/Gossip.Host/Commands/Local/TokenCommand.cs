using System.CommandLine;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using Gossip.Host.Server;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip token</c>: creates, lists and revokes tokens for a node's API.</summary>
internal static class TokenCommand
{
    private const string Default = TokenFile.DefaultPath;

    public static Command Create() => new("token",
        CommandHelp.Of(
            "Manages tokens for the HTTP API and for MQTT clients.",
            "The token file contains names, token scopes and hashes, but never a token. A node "
            + "that is started with it (--tokens) requires a token from every client, also on "
            + "loopback, and notices changes to it within two seconds.",
            "gossip token create --scope read,publish"))
    {
        New(), List(), Revoke(),
    };

    private static Command New()
    {
        var tokens = Tokens();
        var scope = Option<string>("--scope", "SCOPE,…",
            $"What the token allows: {Scopes.Names}. No scope includes another, except that read "
            + "includes view. A token with view only looks: unlike read, it cannot use or change "
            + "named subscriptions and consumer groups. A token with mqtt is the password of an "
            + "MQTT client.");
        scope.Required = true;
        var topics = Option<string[]>("--topic", "TOPIC,…",
            "Limit the token to these topics, by their full names. You can repeat this option. "
            + "Default: all topics.");
        var name = Option<string?>("--name", "NAME",
            "The token's name, which is not secret. Default: token-1, token-2 and so on.");
        var output = Option<string?>("--out", "FILE",
            "Write the token to a new file for --token-file, readable only by you, instead of "
            + "printing it.");
        var names = Option<string?>("--names", "FILE",
            "Create a token for each name in this text or CSV file, which has one on each line, "
            + "and print each name with its token. Names that have a token already keep it.");
        var filters = new MqttFilterOptions();
        var command = new Command("create", CommandHelp.Of(
            "Creates a token and prints it once.",
            "gossip token create --scope read,publish --name billing"))
        {
            tokens, scope, topics, name, names, output,
        };
        filters.AddTo(command);
        return command.Does((result, terminal, _) =>
        {
            var file = new TokenFile(result.GetValue(tokens)!);
            var scopes = Scopes.Parse(result.GetValue(scope)!) ?? throw CommandException.Usage(
                $"--scope must be one or more of {Scopes.Names}, not '{result.GetValue(scope)}'.");
            var rights = new AccessToken("", scopes, [])
            {
                Topics = TopicsIn(result.GetValue(topics) ?? []),
                Mqtt = filters.Read(result, scopes),
            };
            var path = result.GetValue(output);
            if (result.GetValue(names) is { } list)
            {
                if (path is not null || result.GetValue(name) is not null)
                {
                    throw CommandException.Usage("--names cannot be used with --name or --out.");
                }

                var missing = TokenNameFile.ReadNew(list, rights, file, terminal);
                CreateAll(missing, rights, file, terminal);
                return Task.FromResult(ExitCode.Done);
            }

            var (token, text) = Draw(Name(result.GetValue(name), file), rights);
            Keep(path, text, () => file.Add(token));
            if (path is null)
            {
                ShowOrRevoke([token.Name], file, () => Print(terminal, token, text, file, null));
            }
            else
            {
                Print(terminal, token, null, file, path);
            }

            return Task.FromResult(ExitCode.Done);
        });
    }

    private static (AccessToken Token, string Text) Draw(string name, AccessToken rights)
    {
        var text = AccessToken.Draw();
        return (rights with { Name = name, Hash = AccessToken.HashOf(text) }, text);
    }

    private static void CreateAll(
        List<string> names, AccessToken rights, TokenFile file, Terminal terminal)
    {
        var drawn = names.ConvertAll(name => Draw(name, rights));
        file.AddAll([.. drawn.Select(one => one.Token)]);
        var lines = drawn.Select(one => terminal.IsJson
            ? CommandJson.Text(Shape(one.Token, one.Text))
            : $"{one.Token.Name} {one.Text}");
        ShowOrRevoke([.. names], file, () => PrintSecrets(terminal, lines));
    }

    /// <summary>Unlike the console, this fails if the reader of a pipe has ended.</summary>
    private static void PrintSecrets(Terminal terminal, params IEnumerable<string> lines)
    {
        var pipe = terminal.OpenPipe();
        Action<string> print = pipe is null ? terminal.Print : pipe.WriteLine;
        foreach (var line in lines)
        {
            print(line);
        }

        if (pipe is not null && OutputPipe.IsClosed && pipe.Taken < pipe.Offered)
        {
            throw Terminal.CannotWrite("Its reader has ended");
        }
    }

    /// <summary>A token is shown only once, so one that was not shown only blocks its name.
    /// </summary>
    private static void ShowOrRevoke(HashSet<string> names, TokenFile file, Action show)
    {
        try
        {
            show();
        }
        catch (CommandException e) when (e.Code == Terminal.Unwritable)
        {
            file.Discard(names);
            throw CommandException.Failed(
                e.Code, $"{e.Message} No token was created, and any that was printed is invalid.");
        }
    }

    private static Command List()
    {
        var tokens = Tokens();
        return new Command("list", CommandHelp.Of(
            "Lists the names, scopes, topics and MQTT filters of the tokens.",
            "gossip token list")) { tokens }
            .WithWide().Does((result, terminal, _) =>
            {
                var all = new TokenFile(result.GetValue(tokens)!).Read();
                if (terminal.IsJson)
                {
                    terminal.Print(CommandJson.Text(
                        new TokensShape([.. all.Select(token => Shape(token, null))])));
                }
                else
                {
                    terminal.Table(
                        all, ("NAME", t => t.Name), ("SCOPES", t => Scopes.Show(t.Scopes)),
                        ("TOPICS", DescribeTopics));
                }

                return Task.FromResult(ExitCode.Done);
            });
    }

    private static Command Revoke()
    {
        var tokens = Tokens();
        var name = Argument("NAME", "The token's name.");
        return new Command("revoke", CommandHelp.Of(
            "Revokes a token at all cluster members.",
            "A node that uses the token file notices this within two seconds, or at its next "
            + "start, and tells its members. A revocation cannot be undone.",
            "gossip token revoke billing"))
        {
            name, tokens,
        }.Does((result, terminal, _) =>
        {
            var file = new TokenFile(result.GetValue(tokens)!);
            var revoked = result.GetValue(name)!;
            if (!file.Remove(revoked))
            {
                throw CommandException.Failed("token-unknown",
                    $"{file.Path} has no token '{revoked}'. To list its tokens, run: gossip token "
                    + "list"
                    + ShellCommand.Option("--tokens", file.Path));
            }

            terminal.Print(terminal.IsJson
                ? $"{{\"revoked\":\"{revoked}\"}}"
                : $"revoked '{revoked}'");
            terminal.Note(
                $"this applies at a node that runs with {file.Path}, and at its cluster members");
            return Task.FromResult(ExitCode.Done);
        });
    }

    private static string DescribeTopics(AccessToken token)
    {
        var topics = token.Topics ?? (token.Scopes == Scope.Mqtt ? [] : ["(all)"]);
        return $"{string.Join(',', topics)} {token.FormatFilters()}".Trim();
    }

    /// <summary>Returns null, which means all topics, only if the option is absent.</summary>
    private static string[]? TopicsIn(string[] options)
    {
        string[] topics =
            [.. options.SelectMany(o => o.Split(',', StringSplitOptions.TrimEntries)).Distinct()];
        return topics.Select(TopicName.Refusal).FirstOrDefault(why => why is not null) is { } reason
            ? throw CommandException.Usage($"--topic must name topics, without wildcards. {reason}")
            : topics.Length > 0 ? topics : null;
    }

    private static string Name(string? asked, TokenFile file)
    {
        if (asked is not null)
        {
            return AccessToken.RefusalOfName(asked, "--name") is { } refusal
                ? throw CommandException.Usage(refusal)
                : asked;
        }

        var taken = File.Exists(file.Path) ? file.Read().Select(token => token.Name) : [];
        var names = taken.ToHashSet(StringComparer.Ordinal);
        return Enumerable.Range(1, int.MaxValue - 1).Select(i => $"token-{i}")
            .First(name => !names.Contains(name));
    }

    /// <summary>Writes a token's file and registers it; deletes the file if that fails.</summary>
    private static void Keep(string? path, string text, Action add)
    {
        try
        {
            if (path is not null)
            {
                PrivateFile.Write(path, text + "\n", replaces: false);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw CommandException.Failed("token-file",
                $"The token cannot be written to {path}: {e.Message}"
                + (File.Exists(path) ? " Pass --out a file that does not exist yet." : ""));
        }

        try
        {
            add();
        }
        catch when (path is not null)
        {
            File.Delete(path);
            throw;
        }
    }

    private static void Print(
        Terminal terminal, AccessToken token, string? text, TokenFile file, string? output)
    {
        if (terminal.IsJson)
        {
            PrintSecrets(terminal, CommandJson.Text(Shape(token, text)));
            return;
        }

        if (text is not null)
        {
            PrintSecrets(terminal, text);
        }

        terminal.Note(
            $"token '{token.Name}' allows {Scopes.Show(token.Scopes)} "
            + (token.Topics is null ? "" : $"in {string.Join(", ", token.Topics)} ")
            + (token.Mqtt is null ? "" : $"({token.FormatFilters()}) ")
            + $"on nodes that run with --tokens {file.Path}; "
            + (output is null
                ? "it is shown only once, so save it in a file that only you can read (0600)"
                : token.Scopes == Scope.Mqtt ? $"the client's password is in {output}"
                : $"use it with --token-file {output}"));
    }

    private static TokenShape Shape(AccessToken token, string? text) =>
        new(token.Name, Scopes.Show(token.Scopes).Split(','), text, token.Topics?.ToArray(),
            token.Mqtt is var (publish, subscribe, denyPublish, denySubscribe)
                ? new([.. publish], [.. subscribe], [.. denyPublish], [.. denySubscribe])
                : null);

    private static Option<string> Tokens() =>
        Option("--tokens", "FILE", "The token file.", Default);
}
