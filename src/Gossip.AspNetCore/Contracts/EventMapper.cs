using System.Diagnostics;
using Gossip.Actors.Protocol;

namespace Gossip.AspNetCore.Contracts;

/// <summary>Maps node events to the names and fields that the API shows.</summary>
internal static class EventMapper
{
    public static EventShape Shape(NodeEvent happened, long time) => happened switch
    {
        NodeEvent.Created(var topic, var dot, var entry, var payloads) =>
            Shape("created", time, topic, dot, entry) with { Payloads = payloads },
        NodeEvent.Received(var topic, var dot, var entry, var payloads) =>
            Shape("received", time, topic, dot, entry) with { Payloads = payloads },
        NodeEvent.Erased(var topic, var dot, var entry, var by) =>
            Shape("erased", time, topic, dot, entry) with { Author = $"{by}" },
        NodeEvent.PeerAdded(var peer, var address) =>
            new("peer-added", time) { Peer = $"{peer}", Address = address },
        NodeEvent.PeerRemoved(var peer, var address, var reason) =>
            new("peer-removed", time) { Peer = $"{peer}", Address = address, Reason = reason },
        NodeEvent.DialFailed(var address, var reason) =>
            new("dial-failed", time) { Address = address, Reason = reason },
        NodeEvent.Exchanged(var result) => new("exchanged", time)
        {
            Peer = result.Did,
            Equal = result.IsEqual,
            Outcome = result.Outcome,
            Sent = result.Sent,
            Received = result.Received,
            Seconds = result.Seconds,
        },
        NodeEvent.Closed(var topic, var closure, var undelivered) => Closed(
            time, topic, closure.Proof.First.Header.Log, closure.Slot,
            ResponseMapper.Kind(closure.Proof), undelivered),
        NodeEvent.Revoked(var topic, var log, var from, var undelivered) =>
            Closed(time, topic, log, from, "revocation", undelivered),
        NodeEvent.Reopened(var topic, var log, var from) => new("reopened", time)
        {
            Topic = topic.Value,
            Log = ResponseMapper.Name(log),
            Slot = from,
        },
        NodeEvent.Rotated(var topic, var old, var next, var slot) => new("rotated", time)
        {
            Topic = topic.Value,
            Author = $"{old}",
            Successor = $"{next}",
            Log = ResponseMapper.Name(slot.Log),
            Seq = slot.Seq,
        },
        NodeEvent.KeyReplaced(var old, var next) =>
            new("key-replaced", time) { Author = $"{old}", Successor = $"{next}" },
        NodeEvent.PartitionSuspected(var peer, var since) =>
            new("partition-suspected", time) { Peer = $"{peer}", SilentSince = since },
        NodeEvent.PartitionHealed(var peer, var after) =>
            new("partition-healed", time) { Peer = $"{peer}", Seconds = after.TotalSeconds },
        NodeEvent.PeerJudged(var peer, var level, var reason) => new("peer-judged", time)
        {
            Peer = $"{peer}",
            Standing = ApiJson.NameOf(level),
            Reason = reason,
        },
        NodeEvent.TwinSeen(var twin) => new("twin", time)
        {
            Address = twin.Address.Length > 0 ? twin.Address : null,
            Log = twin.Log is { } log ? ResponseMapper.Name(log) : null,
        },
        NodeEvent.ForgettingSuspended(var reason) =>
            new("forgetting-suspended", time) { Reason = reason },
        NodeEvent.ActorParked(var topic, var name, var position, var error) =>
            new("actor-parked", time)
            {
                Topic = topic.Value,
                Actor = name,
                Position = position,
                Error = error,
            },
        NodeEvent.Attested(var author, var subject, var weight) => new("attested", time)
        {
            Author = $"{author}",
            Subject = $"{subject}",
            Weight = weight.Value,
        },
        NodeEvent.Missed(var events) => new("missed", time) { Missed = events },
        _ => throw new UnreachableException(
            $"No name is defined for the event {happened.GetType().Name}."),
    };

    private static EventShape Shape(
        string name, long time, TopicName topic, Dot dot, EntryId entry) =>
        new(name, time)
        {
            Topic = topic.Value,
            Log = ResponseMapper.Name(dot.Log),
            Seq = dot.Seq,
            Entry = $"{entry}",
        };

    private static EventShape Closed(
        long time, TopicName topic, LogId log, long slot, string kind, long undelivered) =>
        new("closed", time)
        {
            Topic = topic.Value,
            Log = ResponseMapper.Name(log),
            Slot = slot,
            Kind = kind,
            Undelivered = undelivered,
        };
}
