using Gossip.Actors;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Releases;

/// <summary>
/// Starts the hub and the site of the fixtures whose names begin with "hub-". The release writer
/// compiles this file too.
/// </summary>
/// <param name="folder">The folder that contains the data directories.</param>
/// <param name="database">The hub's PostgreSQL database, or null for SQLite.</param>
internal sealed class ReleaseHub(string folder, string? database)
{
    /// <summary>Only a test that fails waits this long.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    public string Folder => folder;

    public string? Database => database;

    /// <summary>The clock of the nodes that are started from now on.</summary>
    public ReleaseClock Clock { get; set; } = new();

    /// <summary>The options of the hub, which does not listen by default.</summary>
    public GossipOptions Options => Apply(GossipOptions.Hub, "hub") with { Database = database };

    /// <summary>Waits for a condition, and names it if it is never met.</summary>
    public static async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        var time = TimeProvider.System;
        var start = time.GetTimestamp();
        while (!await condition())
        {
            if (time.GetElapsedTime(start) > Patience)
            {
                throw new TimeoutException($"Timed out while waiting until {what}.");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(20), time);
        }
    }

    public static Task UntilAsync(string what, Func<bool> condition) =>
        UntilAsync(what, () => Task.FromResult(condition()));

    /// <summary>Reads a topic from its beginning, up to and including a certain text.</summary>
    public static async Task<List<Message<string>>> ReadUntilAsync(
        GossipNode node, string topic, string last)
    {
        using var deadline = new CancellationTokenSource(Patience, TimeProvider.System);
        List<Message<string>> messages = [];
        await foreach (var message in node.SubscribeAsync<string>(topic, null, deadline.Token))
        {
            messages.Add(message);
            if (message.Value == last)
            {
                return messages;
            }
        }

        throw new InvalidOperationException($"The topic '{topic}' ended before '{last}'.");
    }

    /// <summary>Describes a message with all that its publisher can choose.</summary>
    public static string Describe(Message<string> message) =>
        $"'{message.Value}' id={message.MessageId} subject={message.Subject} "
        + $"key={message.Headers.GetValueOrDefault("partition-key")} "
        + $"to={message.Headers.GetValueOrDefault("to")} expires={message.ExpiresAt:O}";

    /// <summary>Starts the hub, or a node with other options.</summary>
    public Task<GossipNode> StartAsync(GossipOptions? options = null) =>
        GossipNode.StartAsync(options ?? Options, NullLoggerFactory.Instance, Clock, default);

    /// <summary>Starts the site, which always uses SQLite, and dials the given address.</summary>
    public Task<GossipNode> StartSiteAsync(Did hub, string address) => StartAsync(
        Apply(GossipOptions.Site, "site") with { Bootstrap = [address], JoinOffersFrom = [hub] });

    private GossipOptions Apply(GossipOptions preset, string name) => preset with
    {
        Network = "fixture",
        NodeName = name,
        DataDirectory = Path.Combine(folder, name),
        Listen = null,
        Times = preset.Times with { AcksTimeout = Patience, StopTimeout = Patience },
    };
}
