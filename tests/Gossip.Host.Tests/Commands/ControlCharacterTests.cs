using Gossip.Host.Commands;
using Gossip.Host.Contracts;
using Gossip.Host.Node;
using Gossip.Host.Output;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Tests.Commands;

/// <summary>Text that others wrote cannot control a terminal.</summary>
[Slow]
public sealed class ControlCharacterTests
{
    private const string Raw = "a\u001b]0;title\u0007\u009bb\u202e\u2066\u200f";
    private const string Escaped = @"a\x1b]0;title\x07\x9bb\u202e\u2066\u200f";

    [Fact]
    public async Task Values_are_escaped_on_a_terminal_and_unchanged_in_a_pipe()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await RunAsync(true, "kv", "put", "news", "k", Raw);
        string[][] commands =
        [
            ["kv", "get", "news", "k"],
            ["kv", "watch", "news", "k", "--count", "1"],
            ["kv", "members", "news", "s", "--add", Raw],
        ];

        foreach (var command in commands)
        {
            Assert.Equal($"{Escaped}\n", await RunAsync(true, command));
            Assert.Equal($"{Raw}\n", await RunAsync(false, command));
        }

        // JSON has escapes of its own, and stays valid on a terminal.
        Assert.Contains(
            @"a\u001B]0;title\u0007\u009Bb",
            await RunAsync(true, "kv", "get", "news", "k", "--json"), StringComparison.Ordinal);

        async Task<string> RunAsync(bool isScreen, params string[] arguments)
        {
            using var output = new StringWriter();
            Assert.Equal(ExitCode.Done, await GossipCommand.RunAsync(
                [.. arguments, "--api", rig.Server.Address],
                new(isJson => new(output, TextWriter.Null, isJson) { IsScreen = isScreen })));
            return $"{output}";
        }
    }

    [Fact]
    public async Task A_key_or_an_element_with_a_line_feed_is_printed_on_one_line()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await RunAsync("kv", "put", "news", "a\nb\rc", "value");

        Assert.Equal(@"a\x0ab\x0dc" + "\n", await RunAsync("kv", "list", "news"));
        Assert.Equal(
            @"a\x0ab" + "\n", await RunAsync("kv", "members", "news", "s", "--add", "a\nb"));

        async Task<string> RunAsync(params string[] arguments)
        {
            using var output = new StringWriter();
            Assert.Equal(ExitCode.Done, await GossipCommand.RunAsync(
                [.. arguments, "--api", rig.Server.Address],
                new(isJson => new(output, TextWriter.Null, isJson))));
            return $"{output}";
        }
    }

    [Fact]
    public void A_cell_with_a_line_feed_stays_in_its_row_and_emoji_stay_joined()
    {
        using var text = new StringWriter();

        new Terminal(text, text, isJson: false).Table(["HEAD"], [["a\nb\u200dc"]]);

        Assert.Equal("HEAD\na\\x0ab\u200dc\n", $"{text}");
    }

    [Fact]
    public void Notes_errors_and_tables_are_always_escaped()
    {
        using var text = new StringWriter();
        var terminal = new Terminal(text, text, isJson: false);

        terminal.Note(Raw);
        terminal.Fail(CommandException.Usage(Raw));
        terminal.Table(["HEAD"], [[Raw]]);

        Assert.Equal(3, $"{text}".Split(Escaped).Length - 1);
    }

    [Fact]
    public void The_plain_log_escapes_messages_and_exceptions()
    {
        using var line = new StringWriter();

        new PlainLogFormatter(isColored: false, TimeProvider.System).Write(
            new LogEntry<string>(
                LogLevel.Warning, "Gossip", 7, $"{Raw}\nnext", new FormatException(Raw),
                (state, _) => state),
            null, line);

        Assert.Matches(@"^\d\d:\d\d:\d\d\.\d{3} ", $"{line}");
        Assert.Equal(
            $"warn: Gossip[7] {Escaped} next System.FormatException: {Escaped}\n", $"{line}"[13..]);
    }
}
