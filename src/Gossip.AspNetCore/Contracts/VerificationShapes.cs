using System.Text.Json.Serialization;
using Gossip.Actors;

namespace Gossip.AspNetCore.Contracts;

/// <summary>Which topic to verify, and with which peer to compare; null: all.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record VerifyRequestShape(string? Topic, string? Peer);

/// <summary>
/// A topic that is being verified, or was: entries read so far, how many of them are damaged, how
/// many the store lacks, and which, at most 100 of them.
/// </summary>
internal sealed record VerificationShape(
    string Topic, bool Complete, long Entries, long Stored, long Damaged, long Missing,
    DefectShape[] Defects, VerifiedPeer[] Peers, bool ExpectsPeers = false)
{
    public static VerificationShape Of(TopicVerification found) => new(
        found.Topic.Value, found.IsComplete, found.Entries, found.Stored, found.Damaged,
        found.Missing,
        [.. found.Defects.Select(defect => new DefectShape(
            ResponseMapper.Name(defect.Log), defect.Slots.First, defect.Slots.Last,
            defect.Reason))],
        [.. found.Peers], found.ExpectsPeers);
}

/// <summary>Damaged entries, or missing ones, between two slots of a log.</summary>
internal sealed record DefectShape(string Log, long First, long Last, string Reason);
