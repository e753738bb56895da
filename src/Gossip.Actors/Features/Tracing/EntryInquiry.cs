using System.Collections.Immutable;
using Gossip.Actors.Diagnosis;
using Gossip.Actors.Features.TopicActors;
using Gossip.Actors.Features.Tracing.Diagnosis;

namespace Gossip.Actors.Features.Tracing;

/// <summary>Collects what became of an entry at all nodes that can be asked.</summary>
internal sealed class EntryInquiry(
    NodeContext node, EntrySearch search, EntryTracer tracer, CarriedTopics carriedTopics,
    NodeReadModel status, MachineCalls calls, PeerAdministration administration,
    TopicActorsFeature actors, PeerProblems problems)
{
    /// <summary>Peers that are asked, one after the other, to ask a node of theirs.</summary>
    private const int RelaysMax = 8;

    /// <summary>The entry here, and at each connected peer that shares its topic.</summary>
    public async Task<EntryRoute> TraceAsync(
        string entry, TopicRef? topic, CancellationToken stop)
    {
        var (topics, id, dot) = await search.FindAsync(entry, topic, stop).ConfigureAwait(false);
        EntryRoute? route = null;
        foreach (var one in topics)
        {
            var here = await TraceAsync(one, id, dot, stop).ConfigureAwait(false);
            route = route is null || here.Nodes.Any(n => n.Trace.Dot is not null) ? here : route;
            if (here.Nodes.Any(n => n.Trace.IsHeld))
            {
                break;
            }
        }

        return route ?? throw new GossipException(
            "topic-unknown", "This node has not joined any topic that could contain the entry.");
    }

    /// <summary>Why a node lacks an entry.</summary>
    public async Task<EntryDiagnosis> DiagnoseAsync(
        string entry, Did to, TopicRef? topic, CancellationToken stop)
    {
        var route = await TraceAsync(entry, topic, stop).ConfigureAwait(false);
        var facts = await FactsAsync(route, to, topic, stop).ConfigureAwait(false);
        return DiagnosisRule.Diagnose(facts) with { Warnings = WarningsAbout(to) };
    }

    /// <summary>Warns of a node's clock; for this node, of those of all its peers.</summary>
    public ImmutableArray<string> WarningsAbout(Did to) =>
    [
        .. status.Peers.Where(peer => to.Equals(node.Self.Did) || peer.Did == $"{to}")
            .Select(peer => ClockOffsets.Warning(peer.Did, peer.ClockOffset))
            .OfType<string>().Distinct(),
    ];

    /// <summary>Compares with a node, and dials it if it is not connected.</summary>
    public async Task MendAsync(Did to, CancellationToken stop)
    {
        var peer = PeerOf(to);
        if (peer is { Presence: PeerPresence.Known or PeerPresence.Away, Address.Length: > 0 })
        {
            administration.Discover(peer.Address);
        }

        await calls.SyncAsync(to.Equals(node.Self.Did) ? null : to, null, stop)
            .ConfigureAwait(false);
    }

    private async Task<EntryRoute> TraceAsync(
        TopicRef topic, EntryId? id, Dot? dot, CancellationToken stop)
    {
        var here = await tracer.TraceHereAsync(topic.Id, id, dot, stop).ConfigureAwait(false);
        var peers = await AskAllAsync(topic.Id, id, here.Dot, stop).ConfigureAwait(false);
        var found = peers.Select(p => p.Trace).Prepend(here).FirstOrDefault(t => t.Dot is not null);
        if (here.Dot is null && found is not null)
        {
            // Who did not know the id can now say what it knows of the slot.
            here = await tracer.TraceHereAsync(topic.Id, id, found.Dot, stop)
                .ConfigureAwait(false);
            peers = await AskAllAsync(topic.Id, id, found.Dot, stop).ConfigureAwait(false);
        }

        return new(
            topic.Name, found?.Id ?? id, found?.Dot ?? dot, [new(node.Self.Did, here), .. peers]);
    }

    private async Task<NodeTrace[]> AskAllAsync(
        TopicId topic, EntryId? id, Dot? dot, CancellationToken stop)
    {
        var traces = await Task.WhenAll(tracer.Peers
            .Select(async peer => new NodeTrace(
                peer,
                await tracer.AskAsync(peer, topic, id, dot, null, stop)
                    .ConfigureAwait(false))))
            .ConfigureAwait(false);
        return
        [
            .. traces
                .Where(t => t.Trace.State is not (EntryState.NotShared or EntryState.OutOfScope
                    or EntryState.NotConnected))
                .OrderBy(t => t.Node),
        ];
    }

    private async Task<DiagnosisFacts> FactsAsync(
        EntryRoute route, Did to, TopicRef? asked, CancellationToken stop)
    {
        var topic = carriedTopics.Find(route.Topic)!.Value.Id;
        var theirs = route.Nodes.FirstOrDefault(n => n.Node.Equals(to))?.Trace
            ?? await AskAsync(topic, route.Id, route.Dot, to, stop).ConfigureAwait(false);
        var carried = carriedTopics.Carried.First(t => t.Topic == topic);
        return new(node.Self.Did, to, route, theirs)
        {
            WrongTopic = asked is { } wrong && wrong.Id != topic ? wrong.Name : null,
            TopicReference = new TopicRef(topic, route.Topic).ToString(),
            Peer = PeerOf(to),
            Scope = carried.Scope,
            Problems = problems.Current(status.Peers),
            Barred = [.. administration.Peers.Where(peer => peer.Reputation.IsBarred)],
            MayRead = carried.Readers.Allow(to),
            Policy = route.Topic.IsPublic
                ? null
                : status.Latest<StatusView.Policy>(topic)?.Said,
            LogEnd = route.Dot is { } dot ? EndOf(topic, dot) : null,
            ParkedActor = !to.Equals(node.Self.Did) ? null : actors.All.FirstOrDefault(
                a => a.Topic == route.Topic && a.State == TopicActorState.Parked)?.Name,
        };
    }

    /// <summary>Asks a node; one that is not connected, through peers.</summary>
    public async Task<EntryTrace> AskAsync(
        TopicId topic, EntryId? id, Dot? dot, Did to, CancellationToken stop)
    {
        if (to.Equals(node.Self.Did))
        {
            return await tracer.TraceHereAsync(topic, id, dot, stop).ConfigureAwait(false);
        }

        var direct = await tracer.AskAsync(to, topic, id, dot, null, stop)
            .ConfigureAwait(false);
        if (direct.State != EntryState.NotConnected)
        {
            return direct;
        }

        foreach (var relay in tracer.Peers.Take(RelaysMax))
        {
            var trace = await tracer.AskAsync(to, topic, id, dot, relay, stop)
                .ConfigureAwait(false);
            if (trace.IsReport || trace.State == EntryState.Failed)
            {
                return trace;
            }
        }

        return direct;
    }

    private PeerView? PeerOf(Did did)
    {
        var name = did.ToString();
        return administration.Peers.FirstOrDefault(p => p.Did == name);
    }

    /// <summary>Why the log of this slot ended at it or before; null if it did not.</summary>
    private string? EndOf(TopicId topic, Dot dot)
    {
        var shown = status.Latest<StatusView.Delivery>(topic);
        var closure = shown?.Closures.FirstOrDefault(c => c.Log == dot.Log && c.Slot <= dot.Seq);
        return closure is not null
            ? closure.Proof switch
            {
                { Statement: not null } => "rotation",
                { IsEnd: true } => "end",
                _ => "fork",
            }
            : shown?.Revoked.Any(r => r.Log == dot.Log && r.Seq <= dot.Seq) == true ? "revocation"
            : null;
    }
}
