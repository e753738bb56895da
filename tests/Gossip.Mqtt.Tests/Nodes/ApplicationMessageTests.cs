using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Samples.Manual;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Mqtt.Tests;

/// <summary>How an application reads the messages of clients, and writes to them.</summary>
[Slow]
public sealed class ApplicationMessageTests
{
    private static readonly ConsumerGroupOptions Quick =
        new() { JoinTimeout = TimeSpan.Zero, MaxAttempts = 1 };

    [Fact]
    public async Task A_group_handles_the_messages_to_one_name_in_order()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var texts = Enumerable.Range(1, 200).Select(number => $"{number}").ToList();
        var device = await brokers.ConnectAsync(0, "device");
        await device.PublishAllAsync("sensors/s1/temperature", texts);

        var handled = await HandleAsync<string>(
            brokers, Quick with { Filter = MqttNames.ToSelector("sensors/+/temperature") });

        Assert.Equal(texts, handled);
    }

    [Theory]
    [InlineData(MqttPartitioning.Name, "plain retained will")]
    [InlineData(MqttPartitioning.Client, "pump pump pump")]
    [InlineData(MqttPartitioning.None, "- - -")]
    public async Task Messages_and_wills_have_the_chosen_key(MqttPartitioning by, string keys)
    {
        await using var brokers =
            await Brokers.StartAsync(1, Brokers.Defaults with { PartitionBy = by });
        var pump = await brokers.ConnectAsync(0, "pump", connect =>
            (connect.WillFlag, connect.WillTopic, connect.WillMessage) = (true, "will", [1]));

        await pump.PublishAsync("plain", "1");
        await pump.PublishAsync("retained", "2", retain: true);
        pump.Dispose();

        var messages = await brokers.Cluster[0].Node.SubscribeAsync<string>("mqtt").Take(3)
            .ToListAsync().AsTask().WaitAsync(Brokers.Patience);
        Assert.Equal(
            keys.Split(' '),
            messages.Select(message => message.Headers.GetValueOrDefault("partition-key", "-")));
    }

    [Fact]
    public async Task Short_and_long_names_reach_clients_and_are_read_back()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var node = brokers.Cluster[0].Node;
        var subscriber = await brokers.SubscriberAsync(0, "s", "commands/#");
        string[] names = ["commands/v1.0/Hall 2/", $"commands/{new string('x', 1000)}"];
        var passedOn = new Dictionary<string, string> { ["subject"] = "other", ["trip"] = "7" };

        foreach (var name in names)
        {
            await node.PublishAsync(
                "mqtt", "stop", MqttNames.ToPublishOptions(name, new() { Headers = passedOn }));
            Assert.Equal(name, (await subscriber.ReceiveAsync()).Topic);
        }

        var stored =
            await node.SubscribeAsync<string>("mqtt", new() { StopAtEnd = true }).ToListAsync();
        Assert.Equal(names, stored.Select(MqttNames.Of));
        Assert.Equal(names, stored.Select(message => message.Headers["partition-key"]));
        Assert.All(stored, message => Assert.Equal("7", message.Headers["trip"]));
    }

    [Fact]
    public async Task A_subject_that_is_no_name_is_logged_once_without_any_client()
    {
        using var logs = new LoggedWarnings();
        await using var brokers = await Brokers.StartAsync(1, logs: logs);
        var node = brokers.Cluster[0].Node;

        await node.PublishAsync("mqtt", "no subject");
        await node.PublishAsync("mqtt", "stop", new() { Subject = "commands.pump-6" });
        await node.PublishAsync("mqtt", "stop", new() { Subject = "commands/pump-7" });
        await node.PublishAsync("mqtt", "stop", new() { Subject = "commands/pump-8" });
        await Brokers.UntilAsync(() => logs.With("ToPublishOptions").Length > 0);
        var subscriber = await brokers.SubscriberAsync(0, "s", "end");
        await brokers.PublishAsync(0, "end", "end");
        await subscriber.ExpectTextsAsync("end");

        var warning = Assert.Single(logs.With("MqttNames.ToPublishOptions"));
        Assert.Contains("'commands/pump-7'", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_pattern_that_cannot_match_a_name_is_logged_once()
    {
        using var logs = new LoggedWarnings();
        await using var brokers = await Brokers.StartAsync(1, logs: logs);
        var node = brokers.Cluster[0].Node;

        await HandleAsync<string>(brokers, Quick with { Filter = new() { Subject = "group/+/t" } });
        await ReadAsync("mqtt", "slash/a");
        await ReadAsync("mqtt", "slash/a");
        await ReadAsync("mqtt", "fine.*.c#");
        await ReadAsync("orders", "any.#");
        await ReadAsync("orders", "path/a");
        await ReadAsync("plant", "early/a");
        await using var later = await MqttListener.StartAsync(
            node, Brokers.Defaults with { Topic = "plant", ClientsTopic = "plant.clients" });
        await node.PublishAsync("orders", "x", new() { Subject = "named.+" });
        await node
            .SubscribeAsync<string>(
                "orders", new() { Name = "n", Filter = new() { Subject = "named.+" } })
            .FirstAsync();

        Assert.Equal(
            ["group/+/t", "slash/a", "any.#", "early/a", "named.+"],
            logs.With("MqttNames.ToSelector").Select(line => line.Split('\'')[3]));

        Task ReadAsync(string topic, string pattern) => node
            .SubscribeAsync<string>(
                topic, new() { StopAtEnd = true, Filter = new() { Subject = pattern } })
            .CountAsync().AsTask();
    }

    [Fact]
    public async Task Plain_JSON_reaches_the_readers_of_a_type_that_accepts_it()
    {
        await using var brokers = await Brokers.StartAsync(1);
        var node = brokers.Cluster[0].Node;
        node.Messages.Add<Temperature>("temperature").Add<Door>("door")
            .AcceptUntyped<Temperature>();
        var device = await brokers.ConnectAsync(0, "device");
        await device.PublishAsync("a", """{"degrees":4.5}""", retain: true);
        await device.PublishAsync("a", "not JSON");
        await device.PublishAsync("deleted", "", retain: true);
        await node.PublishAsync("mqtt", new Door(true), MqttNames.ToPublishOptions("a"));
        await node.PublishAsync("mqtt", new Temperature(5), MqttNames.ToPublishOptions("a"));
        Temperature[] expected = [new(4.5), new(5)];

        var patient = Quick with { MaxAttempts = int.MaxValue };
        Assert.Equal(expected, await HandleAsync<Temperature>(brokers, patient));
        Assert.Equal([new Door(true)], await HandleAsync<Door>(brokers, Quick));

        var invalid = Assert.Single(await ErrorsAsync("Temperature"));
        Assert.Contains("not a valid Temperature", invalid, StringComparison.Ordinal);
        Assert.Equal(2, (await ErrorsAsync("Door")).Count(error =>
            error.Contains("AcceptUntyped<T>()", StringComparison.Ordinal)));
        Assert.Equal(
            expected,
            await node.SubscribeAsync<Temperature>("mqtt", new() { StopAtEnd = true })
                .Select(message => message.Value).ToListAsync());
        var retained = await node.OpenLatestAsync<Temperature>("mqtt");
        Assert.Equal(expected[0], (await retained.GetAsync("a"))?.Value);

        ValueTask<List<string>> ErrorsAsync(string group) => node.Groups
            .ReadDeadLettersAsync("mqtt", group).Select(letter => letter.Error).ToListAsync();
    }

    /// <summary>Returns what a new group, which is named after the type, handles.</summary>
    private static async Task<T[]> HandleAsync<T>(Brokers brokers, ConsumerGroupOptions options)
        where T : notnull
    {
        var handled = new ConcurrentQueue<T>();
        await using var worker = await brokers.Cluster[0].Node.Groups.JoinAsync<T>(
            "mqtt", typeof(T).Name,
            (message, _) =>
            {
                handled.Enqueue(message.Value);
                return Task.CompletedTask;
            },
            options);
        await brokers.Cluster.WaitForGroupAsync("mqtt", typeof(T).Name);
        return [.. handled];
    }

    private sealed record Door(bool IsOpen);
}
