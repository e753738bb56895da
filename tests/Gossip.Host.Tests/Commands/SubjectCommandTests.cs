using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>Checks ids, delays, subjects and filters in the commands and over HTTP.</summary>
[Slow]
[Row("G25")]
public sealed class SubjectCommandTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task A_retry_with_a_message_id_writes_nothing_and_other_content_is_a_conflict()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await File.WriteAllTextAsync(_file, "a\nb\n");
        string[] publish = ["publish", "news", _file, "--message-id", "x/1", "--subject", "a.b"];

        Assert.StartsWith("published 2 messages", await RunAsync(rig, publish));
        Assert.StartsWith("nothing was written: this message id", await RunAsync(rig, publish));
        var second = await rig.Node.SubscribeAsync<string>("news").Skip(1).FirstAsync();
        Assert.Equal(("x/1#1", "a.b"), (second.MessageId, second.Subject));
        Assert.Equal((409, "message-id-conflict"), await PostAsync(rig, "entries?message-id=x/1"));
        Assert.Equal((400, "message-id-invalid"), await PostAsync(rig, "entries?message-id="));
        Assert.Equal((400, "subject-invalid"), await PostAsync(rig, "entries?subject=a.*"));
    }

    [Fact]
    public async Task A_delayed_message_is_listed_until_it_is_canceled_or_published()
    {
        await using var rig = await ApiRig.StartAsync(new());
        string[] api = ["--api", rig.Server.Address];
        string[] cancel = ["delayed", "cancel", "news", "x/1", .. api];
        string[] publish = ["publish", "news", "--message"];

        Assert.Matches(
            "^scheduled 1 message for .*Z; id x/1\n$",
            await RunAsync(rig, [.. publish, "a", "--delay", "1d", "--message-id", "x/1"]));
        var (_, listed, _) = await InProcess.RunAsync(["delayed", "list", "news", .. api]);
        Assert.Contains("x/1", listed, StringComparison.Ordinal);
        var (first, _, _) = await InProcess.RunAsync(cancel);
        var (second, _, _) = await InProcess.RunAsync(cancel);
        Assert.Equal((ExitCode.Done, ExitCode.Failed), (first, second));

        await RunAsync(rig, [.. publish, "b", "--delay", "10ms", "--ttl", "1d"]);
        var message = await rig.Node.SubscribeAsync<string>("news").FirstAsync();
        Assert.Equal("b", message.Value);
        Assert.NotNull(message.ExpiresAt);
        Assert.Equal((400, "delay-invalid"), await PostAsync(rig, "entries?delay=5"));
    }

    [Fact]
    public async Task A_delay_key_replaces_its_message()
    {
        await using var rig = await ApiRig.StartAsync(new());
        string[] publish = ["publish", "news", "--delay-key", "s1", "--message"];

        await RunAsync(rig, [.. publish, "replaced", "--delay", "1d"]);
        await RunAsync(rig, [.. publish, "due"]);

        Assert.Equal("due", (await rig.Node.SubscribeAsync<string>("news").FirstAsync()).Value);
        Assert.False(await rig.Node.CancelDelayedAsync("news", "s1"));
    }

    [Fact]
    public async Task A_put_that_loses_warns_and_a_watch_can_mark_the_end_of_the_current_values()
    {
        await using var rig = await ApiRig.StartAsync(new());
        string[] put = ["latest", "put", "prices", "--api", rig.Server.Address, "apple"];
        await InProcess.RunAsync([.. put, "1.20"]);

        var (_, _, error) = await InProcess.RunAsync([.. put, "0.90", "--at", "1800000000"]);

        Assert.Contains("has changed nothing", error, StringComparison.Ordinal);
        using var watch = new StreamReader(
            await rig.Client().GetStreamAsync("/topics/prices/latest/watch?ready=true"));
        List<string> events = [];
        while (events.Count < 2 && await watch.ReadLineAsync() is { } line)
        {
            events.AddRange(line.StartsWith("event:", StringComparison.Ordinal) ? [line] : []);
        }

        Assert.Equal(["event: change", "event: ready"], events);
    }

    [ShellFact("true")]
    public async Task A_worker_gets_what_it_selects_and_another_filter_is_refused()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await PublishAsync(rig);

        await RunAsync(
            rig, "work", "news", "--group", "g", "--count", "1", "--subject", "orders.>",
            "--header", "tier=a&b=c", "--", "sh", "-c", "echo $MESSAGE_SUBJECT $(cat) >$0", _file);

        Assert.Equal("orders.us three\n", await File.ReadAllTextAsync(_file));
        Assert.Equal((400, "header-invalid"), await PostAsync(rig, "groups/g/fetch?header=x"));

        // The message that is not acknowledged keeps the worker running.
        using var held = await rig.Client().PostAsync("/topics/news/groups/h/fetch", null);
        Assert.Equal(
            (409, "group-filter-differs"), await PostAsync(rig, "groups/h/fetch?subject=refunds"));
    }

    [Fact]
    public async Task A_tail_prints_what_it_selects_and_a_subscription_gets_past_the_rest()
    {
        await using var rig = await ApiRig.StartAsync(new());
        await PublishAsync(rig);
        string[] tail = ["tail", "news", "--no-follow", "--subject", "orders.*"];

        Assert.Equal("one\nthree\n", await RunAsync(rig, tail));
        Assert.Equal("three\n", await RunAsync(rig, [.. tail, "--header", "tier=a&b=c"]));
        Assert.Equal("one\nthree\n", await RunAsync(rig, [.. tail, "--name", "n"]));
        Assert.Equal(0, Assert.Single(await rig.Node.SubscriptionsAsync(new("news"))).Lag);
        Assert.Equal(ExitCode.Usage, (await InProcess.RunAsync(
            "tail", "news", "--subject", "a..b", "--api", rig.Server.Address)).Code);
    }

    [Fact]
    public async Task Pages_and_streams_filter_and_only_a_stream_with_cursors_hides_copies()
    {
        await using var rig = await ApiRig.StartAsync(new());
        var copy = new Payload("x"u8.ToArray(), [new("message-id", "1"), new("subject", "a")]);
        await rig.Node.PublishAsync(new TopicName("news"), [new("y"u8.ToArray()), copy, copy]);
        await rig.Node.PublishAsync("news", "z");
        var http = rig.Client();

        Assert.Matches(
            """^{"entries":\[{[^[]*\[{"data":"x",.*"index":1},{.*"index":2}]"""
            + ""","idempotencyKeys":\["\w+","\w+"]}],"next":2}$""",
            await http.GetStringAsync("/topics/news/entries?subject=a"));
        Assert.Equal(2, await CountAsync("subject=a"));
        Assert.Equal(1, await CountAsync("subject=a&cursor="));
        Assert.Equal(3, await CountAsync("cursor="));

        async Task<int> CountAsync(string query) =>
            (await http.GetStringAsync($"/topics/news/stream?follow=false&{query}"))
            .Split('\n').Count(line => line == "event: payload");
    }

    private static async Task PublishAsync(ApiRig rig)
    {
        var tier = new Dictionary<string, string> { ["tier"] = "a&b=c" };
        await rig.Node.PublishAsync("news", "one", new PublishOptions { Subject = "orders.eu" });
        await rig.Node.PublishAsync("news", "two", new PublishOptions { Headers = tier });
        await rig.Node.PublishAsync(
            "news", "three", new PublishOptions { Subject = "orders.us", Headers = tier });
        await rig.Node.PublishAsync("news", "four");
    }

    private static async Task<(int, string)> PostAsync(ApiRig rig, string route)
    {
        using var content = new StringContent("");
        using var response = await rig.Client().PostAsync($"/topics/news/{route}", content);
        return await ApiAnswer.ReadAsync(response);
    }

    private static async Task<string> RunAsync(ApiRig rig, params string[] command)
    {
        var (code, output, error) =
            await InProcess.RunAsync([command[0], "--api", rig.Server.Address, .. command[1..]]);
        Assert.True(code == ExitCode.Done, error);
        return output.ReplaceLineEndings("\n");
    }
}
