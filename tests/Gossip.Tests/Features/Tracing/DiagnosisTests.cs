using System.Collections.Immutable;
using Gossip.Actors.Features.Tracing.Diagnosis;
using Gossip.Actors.Protocol;
using Gossip.Tests.Hostile;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Diagnosis;

/// <summary>Do nodes with a fault between them find it, by its name?</summary>
[Slow]
public sealed class DiagnosisTests(BrokenNetwork network) : IClassFixture<BrokenNetwork>
{
    /// <summary>Only a test that fails waits so long.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static readonly CancellationToken Go = CancellationToken.None;

    private string First => $"{network.First.Entry}";

    [Fact]
    [Row("F5")]
    public async Task A_trace_tells_the_way_of_an_entry()
    {
        var route = await network.Relay.TraceAsync(First[..20], null, Go);

        Assert.Equal((Cluster.Topic, network.First.Entry), (route.Topic, route.Id!.Value));
        Assert.Equal(network.Relay.Did, route.Nodes[0].Node);
        var by = route.Nodes.ToDictionary(n => n.Node, n => n.Trace);
        Assert.All(by.Values, trace => Assert.Equal(EntryState.Delivered, trace.State));
        Assert.Equal(EntryArrival.Published, by[network.Author.Did].Arrival);
        Assert.Equal(
            (EntryArrival.Pushed, network.Author.Did),
            (by[network.Relay.Did].Arrival, by[network.Relay.Did].From));
        Assert.Equal(
            (EntryArrival.Repaired, network.Relay.Did),
            (by[network.Reader.Did].Arrival, by[network.Reader.Did].From));
        Assert.All(by.Values, trace => Assert.True(trace is { Position: 1, ArrivedAt: > 0 }));
    }

    /// <summary>
    /// Every cause is brought about, in real nodes or in a peer that answers as a node does with
    /// which it has happened.
    /// </summary>
    [Fact]
    [Row("F6")]
    [Row("G7")]
    public async Task The_first_cause_that_is_named_is_the_one_there_is()
    {
        var wrong = new List<string>();
        var all = new InjectedCauses(network).All.ToArray();
        Assert.Empty(DiagnosisRules.All.Select(rule => rule.Code).Except(all.Select(c => c.Code)));
        foreach (var (code, injectAsync) in all)
        {
            var question = await injectAsync();
            var found = await BrokenNetwork.AskAsync(question, code, Patience);
            if (BrokenNetwork.CodeOf(found) != code)
            {
                wrong.Add($"{code}: {string.Join("; ", found.Findings.Select(f => f.ToString()))}");
            }

            await network.LeaveAsync();
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    [Row("F6")]
    public async Task Two_causes_at_once_are_both_named()
    {
        var topic = await network.Author.Policies.CreateAsync("both", new(), Go);
        var receipt = await network.Author.PublishAsync(topic.Name, "secret"u8.ToArray(), Go);
        var both = await BrokenNetwork.AskAsync(
            new(network.Author, $"{receipt.Entry}", network.Blocked), "P12", Patience);
        Assert.Equal(["P12", "S5"], both.Findings.Select(f => f.Code));
    }

    [Fact]
    [Row("F6")]
    public async Task All_that_a_node_lacks_is_listed_by_log_and_nothing_if_it_lacks_nothing()
    {
        var local = new TopicName("unshared");
        await network.Author.JoinAsync(local, Go);
        await network.Author.PublishAsync(local, "here"u8.ToArray(), Go);
        var missing = await MissesAsync(1, network.Outsider.Did, local);
        Assert.Equal(("1", "S1"), ($"{missing[0].Slots}", missing[0].Diagnosis.Findings[0].Code));
        await MissesAsync(0, network.Reader.Did, Cluster.Topic);
    }

    [Fact]
    [Row("D8")]
    public async Task Who_may_not_read_a_topic_learns_nothing_of_its_entries()
    {
        var topic = await network.Author.Policies.CreateAsync("secrets", new(), Go);
        var receipt = await network.Author.PublishAsync(topic.Name, "secret"u8.ToArray(), Go);
        await using var peer = await HostilePeer.MeetAsync(network.Author);
        var unknown = new TopicId(Hash.OfBytes("no such topic"u8));
        foreach (var id in new[] { topic.Id, unknown, HostilePeer.Topic })
        {
            peer.Names!.Learn(id);
            await peer.SayAsync(new GossipMessage.Subscribe(peer.Names.TokenOf(id)));
            await peer.SayAsync(
                new GossipMessage.EntryQuery(id, 1, receipt.Entry, receipt.Dot, null));
        }

        // Asked in a topic that it may read, the same entry is one that nobody has invited there.
        var report = await peer.HearAsync<GossipMessage.EntryReport>();
        Assert.Equal(HostilePeer.Topic, report.Topic);
        Assert.Equal(
            new EntryTrace(EntryState.NotAdmitted) { Id = receipt.Entry, Dot = receipt.Dot },
            report.Trace);
        Assert.Single(peer.Heard.OfType<GossipMessage.EntryReport>());
    }

    /// <summary>Waits until a node lacks entries of so many logs.</summary>
    private async Task<ImmutableArray<MissingEntries>> MissesAsync(
        int logs, Did node, TopicName topic)
    {
        ImmutableArray<MissingEntries> missing = [];
        await Cluster.UntilAsync(
            async () => (missing = await network.Author.DiagnoseMissingAsync(node, topic, Go))
                .Length == logs,
            () => string.Join("; ", missing));
        return missing;
    }
}
