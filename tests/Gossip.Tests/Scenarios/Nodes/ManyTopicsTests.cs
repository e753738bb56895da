using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Wire;
using Gossip.Actors.Transport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Nodes;

/// <summary>More topics than a limit: all are exchanged, or whoever joins is told.</summary>
[Slow]
public sealed class ManyTopicsTests
{
    [Fact]
    public async Task Topics_beyond_those_a_peer_may_name_are_exchanged_once_both_carry_them()
    {
        TopicName[] topics = [.. Enumerable.Range(1, 8).Select(i => new TopicName($"topic-{i}"))];
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var first = await cluster.StartAsync("first", o => Few(o) with { Topics = [.. topics] });
        var second = await cluster.StartAsync("second", Few, first);
        foreach (var topic in topics)
        {
            await first.PublishAsync(topic, [new Payload(new byte[1])], CancellationToken.None);
        }

        await Cluster.UntilAsync(
            () => Task.FromResult(second.Status().Counters["limit-rejected.topics-per-peer"] > 0),
            () => "no topic was too many");
        foreach (var topic in topics)
        {
            await second.JoinAsync(topic, CancellationToken.None);
        }

        var held = ImmutableArray<TopicStatus>.Empty;
        await Cluster.UntilAsync(
            async () =>
            {
                held = await second.TopicsAsync(CancellationToken.None);
                return held.Count(t => t.Statistics.Entries == 1) == topics.Length;
            },
            () => string.Join("; ", held.Select(t => $"{t.Name} {t.Statistics.Entries}")));

        static GossipOptions Few(GossipOptions options) =>
            options with { Sizes = options.Sizes with { TopicsPerPeerMax = 2 } };
    }

    [Fact]
    public async Task A_start_that_takes_long_says_how_far_it_is()
    {
        var log = new Lined();
        using var logs = LoggerFactory.Create(to => to.AddProvider(log));
        await using var node = await GossipNode.StartAsync(
            new()
            {
                AllowInMemory = true,
                Network = "test",
                Listen = null,
                Cluster = false,
                Topics = [.. Enumerable.Range(1, 300).Select(i => new TopicName($"topic-{i}"))],
            },
            logs,
            new Haste(),
            CancellationToken.None);
        const string Starting = "The node is starting";
        Assert.Equal(
            [
                $"{Starting} and has opened 256 of 300 topics.",
                $"{Starting} and has opened 300 of 300 topics.",
            ],
            log.Lines.Where(line => line.StartsWith(Starting, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task One_topic_more_than_nodes_can_compare_is_refused_by_name()
    {
        await using var node = await GossipNode.StartAsync(
            new()
            {
                AllowInMemory = true,
                Network = "test",
                Listen = null,
                Cluster = false,
                Topics = [.. Enumerable.Range(1, WireLimits.TopicsMax)
                    .Select(i => new TopicName($"topic-{i}"))],
            },
            NullLoggerFactory.Instance,
            TimeProvider.System,
            CancellationToken.None);
        Assert.False(await node.JoinAsync(new TopicName("topic-1"), CancellationToken.None));
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => node.JoinAsync(new TopicName("another"), CancellationToken.None));
        Assert.Equal("topics-too-many", refusal.Code);
        Assert.Contains("another", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>A minute passes whenever somebody looks.</summary>
    private sealed class Haste : TimeProvider
    {
        private long _minutes;

        public override long GetTimestamp() =>
            Interlocked.Increment(ref _minutes) * 60 * TimestampFrequency;
    }

    private sealed class Lined : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue(formatter(state, exception));

        public void Dispose()
        {
        }
    }
}
