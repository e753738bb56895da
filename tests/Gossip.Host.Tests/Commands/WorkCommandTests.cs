using System.Text.Json;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Commands;

/// <summary>Checks <c>gossip work</c> with real programs.</summary>
[Slow]
public sealed class WorkCommandTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    /// <summary>The second attempt takes longer than the timeout of an acknowledgement.</summary>
    [ShellFact("true")]
    public async Task A_failed_message_is_retried_and_a_slow_one_is_acknowledged()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var receipt = await rig.Node.PublishAsync("news", new byte[] { 0xff, 0, (byte)'\n' });
        const string script =
            """
            [ "$MESSAGE_IDEMPOTENCY_KEY" = "$MESSAGE_ID" ] || exit 9
            echo "$1 $MESSAGE_TOPIC $MESSAGE_GROUP $MESSAGE_ID" $(od -An -tx1) >"$0"
            [ "$MESSAGE_ATTEMPT" = 2 ] || exit 7
            sleep 11
            """;

        var (code, output, error) = await InProcess.RunAsync(
            "work", "news", "--group", "g", "--count", "2", "--json", "--api", rig.Server.Address,
            "--", "sh", "-c", script, _file, "$HOME;-h");

        Assert.True(code == ExitCode.Done, error);
        Assert.Equal(
            $$"""
            {"id":"{{receipt.Id}}","attempt":1,"exitCode":7,"outcome":"rejected"}
            {"id":"{{receipt.Id}}","attempt":2,"exitCode":0,"outcome":"acknowledged"}

            """,
            output);
        Assert.Equal(
            $"$HOME;-h news g {receipt.Id} ff 00 0a\n", await File.ReadAllTextAsync(_file));
    }

    [ShellFact("true")]
    public async Task The_program_gets_the_headers_and_the_partition_key_whatever_they_contain()
    {
        await using var rig = await ApiRig.StartAsync(new());
        const string key = "$(exit 1) 'ä' \"b\"; *";
        Dictionary<string, string>[] headers =
        [
            new() { ["partition-key"] = "before the start" },
            new() { ["partition-key"] = key, ["a=b\n"] = "`id`\0\n" },
            new() { ["partition-key"] = "a\0b", ["large"] = new('x', 200_000) },
            [],
        ];
        foreach (var each in headers)
        {
            await rig.Node.PublishAsync("news", new byte[] { 1 }, new() { Headers = each });
        }

        const string script =
            """
            printf '%s\n%s\n%s' "$MESSAGE_PARTITION_KEY" "$MESSAGE_HEADERS_FILE" "$MESSAGE_HEADERS"
            [ -z "$MESSAGE_HEADERS_FILE" ] || cat "$MESSAGE_HEADERS_FILE"
            echo
            """;
        var (code, _, error) = await InProcess.RunAsync(
            "work", "news", "--group", "g", "--from", "1", "--count", "3", "--api",
            rig.Server.Address, "--", "sh", "-c", $"exec >>\"$0\"\n{script}", _file);

        Assert.True(code == ExitCode.Done, error);
        var runs = (await File.ReadAllLinesAsync(_file)).Chunk(3).ToArray();
        Assert.Equal([key, "", ""], runs.Select(run => run[0]));
        Assert.Equal([false, true, false], runs.Select(run => run[1].Length > 0));
        Assert.False(File.Exists(runs[1][1]));
        Assert.Equal(
            headers[1..],
            runs.Select(run => JsonSerializer.Deserialize<Dictionary<string, string>>(run[2])!));
        Assert.Contains("no variable can hold the partition key", error);
    }

    [ShellFact("true")]
    public async Task It_survives_a_restart_and_finishes_its_message_at_a_signal()
    {
        const string script = """[ "$(cat)" = first ] || { kill -INT $PPID; sleep 1; }""";
        var first = await ApiRig.StartAsync(new());
        var address = first.Address;
        using var work = GossipProcess.Start(
            "work", "news", "--group", "g", "--json", "--api", $"{address}", "--", "sh", "-c",
            script);
        await using (first)
        {
            await first.Node.PublishAsync("news", "first");
            Assert.Contains("\"acknowledged\"", await work.ReadLineAsync());
        }

        await using var second = await ApiRig.StartAsync(new(), address.Authority);
        await second.Node.PublishAsync("news", "second");

        Assert.Contains("\"acknowledged\"", await work.ReadLineAsync());
        Assert.Null(await work.ReadLineAsync());
        Assert.Equal(ExitCode.Done, await work.StopReadingAsync());
        await Cluster.UntilAsync(
            () => Task.FromResult(second.Node.Groups.List() is [{ Lag: 0 }]),
            () => "the message is not finished");
    }

    [ShellFact("true")]
    public async Task A_program_need_not_read_its_input_and_the_end_of_its_errors_is_kept()
    {
        var program = new WorkProgram(
            ["sh", "-c", "printf '%01000d end\n' 0 >&2; exit 3"], false, TimeProvider.System);
        Assert.Equal(
            (3, $"{new string('0', 895)} end"), await program.RunAsync(new byte[1 << 20], []));
    }

    [ShellFact("true")]
    public async Task A_missing_program_is_reported_before_a_message_is_taken()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var (code, _, error) = await InProcess.RunAsync(
            "work", "news", "--group", "g", "--api", rig.Server.Address, "--", "./missing");
        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("'./missing' was not found", error);
        Assert.Empty(rig.Node.Groups.List());
    }
}
