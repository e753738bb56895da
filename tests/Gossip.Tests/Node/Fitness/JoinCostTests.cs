using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Fitness;

/// <summary>
/// Counts how often topics are judged. Less than a second passes on the node's clock, so the
/// periodic pass over all topics does not count.
/// </summary>
[Row("G27")]
[Slow]
public sealed class JoinCostTests : IAsyncLifetime
{
    private const int Topics = 200;

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(2);

    private readonly FakeTimeProvider _clock = new(TimeProvider.System.GetUtcNow());
    private readonly JudgmentCounter _judgments = new();
    private readonly Cluster _cluster;
    private GossipNode _node = null!;

    public JoinCostTests() => _cluster = new(onDisk: false)
    {
        Time = name => name == "node" ? _clock : TimeProvider.System,
        Tune = (_, options) => options with
        {
            Topics = [],
            Times = options.Times with { CatchUpTimeout = CatchUpTimeout },
        },
    };

    public async Task InitializeAsync() =>
        _node = await _cluster.StartAsync("node", null, _judgments);

    /// <summary>A node that stops can wait for its clock.</summary>
    public async Task DisposeAsync()
    {
        var stopping = _cluster.DisposeAsync().AsTask();
        await GroupRig.UntilAsync(AdvanceAndCheck, () => "the nodes have not stopped");
        await stopping;

        bool AdvanceAndCheck()
        {
            _clock.Advance(TimeSpan.FromMilliseconds(20));
            return stopping.IsCompleted;
        }
    }

    [Fact]
    public async Task Joining_a_topic_does_not_judge_the_other_topics()
    {
        for (var i = 0; i < Topics; i++)
        {
            await _node.JoinAsync(new TopicName($"topic-{i}"), default);
        }

        Assert.InRange(_judgments.Count, Topics, 3 * Topics);
    }

    [Fact]
    public async Task Topics_that_wait_for_an_unreachable_peer_are_not_judged_ten_times_a_second()
    {
        _node.Discover(Ports.FindAddress());

        for (var i = 0; i < Topics; i++)
        {
            await _node.JoinAsync(new TopicName($"topic-{i}"), default);
            _clock.Advance(TimeSpan.FromMilliseconds(900) / Topics);
        }

        Assert.InRange(_judgments.Count, Topics, 3 * Topics);
    }

    [Fact]
    public async Task Creating_a_topic_beside_a_peer_does_not_judge_the_other_topics()
    {
        await ConnectPeerAsync();

        for (var i = 0; i < Topics; i++)
        {
            await _node.Policies.CreateAsync($"topic-{i}", new(), default);
        }

        Assert.InRange(_judgments.Count, Topics, 3 * Topics);
    }

    /// <summary>Up to two periodic passes over all topics fall into the counted time.</summary>
    [Fact]
    public async Task Topics_that_have_timed_out_are_not_judged_as_often_as_a_new_one()
    {
        await ConnectPeerAsync();
        var owner = P256Signer.Generate().Self;
        var overdue = Enumerable.Range(0, Topics).Select(TopicThatNobodyHas).ToList();
        await Task.WhenAll(overdue.Select(topic => _node.JoinAsync(topic, default)));
        _clock.Advance(CatchUpTimeout);
        Assert.All(overdue, topic => Assert.True(_node.Conditions.Check(topic.Id).IsProblem));
        var before = _judgments.Count;

        await _node.JoinAsync(TopicThatNobodyHas(Topics), default);
        for (var i = 0; i < 9; i++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System);
            _clock.Advance(TimeSpan.FromMilliseconds(100));
        }

        Assert.InRange(_judgments.Count - before, 1, 3 * Topics);

        TopicRef TopicThatNobodyHas(int number) =>
            new(new(new(1, 0, 0, (ulong)number)), new($"topic-{number}@{owner}"));
    }

    private async Task ConnectPeerAsync()
    {
        await _cluster.StartAsync("peer", null, _node);
        await GroupRig.UntilAsync(
            () => _node.Peers().Any(peer => peer.State == "connected"),
            () => "the peer has not connected");
    }

    /// <summary>Each judgment of a topic reads the store's fault once.</summary>
    private sealed class JudgmentCounter() : DelegatingStore(new MemoryStore())
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public override string? Fault
        {
            get
            {
                Interlocked.Increment(ref _count);
                return base.Fault;
            }
        }
    }
}
