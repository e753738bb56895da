using System.Text.Json.Serialization;
using Gossip.Actors.Protocol;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// A peer: state of the connection, reputation, cluster membership (null: not a member), and
/// the region that it says it is in (null: none).
/// Standing is good, quarantined, banned or blocked; times are Unix milliseconds. ClockOffset is
/// the number of milliseconds by which its clock is ahead (null: unknown). Name is chosen by the
/// peer, and proves nothing. ViaDatabase is true for a connection through the shared database.
/// </summary>
internal sealed record PeerShape(
    string? Did, string Address, string State, long LastSeen, int Attempts, int Successes,
    string? LastError, ReputationShape Reputation, ClusterMemberView? Member,
    string? Region, long? ClockOffset = null, string? Name = null, bool? ViaDatabase = null)
{
    /// <summary>It is internal so that it does not become a JSON field.</summary>
    internal bool IsConnected => State == "connected";

    public static PeerShape Of(PeerView peer) => new(
        peer.Did, peer.Address, peer.State, peer.LastSeen, peer.Attempts, peer.Successes,
        peer.LastError, Of(peer.Reputation), peer.Member,
        peer.Region.Length > 0 ? peer.Region : null, peer.ClockOffset, peer.Name,
        peer.ViaDatabase ? true : null);

    public static ReputationShape Of(PeerReputation reputation) => new(
        ApiJson.NameOf(reputation.Level),
        Math.Round(reputation.Score, 1),
        reputation.BannedUntil,
        reputation.Blocked,
        [.. reputation.Reasons.Select(reason => new ReasonShape(
            reason.Kind is { } kind ? ApiJson.NameOf(kind) : null, reason.Time, reason.Evidence))]);
}

/// <summary>A peer's reputation. Blocked is the operator's reason, null if not blocked.</summary>
internal sealed record ReputationShape(
    string Standing, double Score, long? BannedUntil, string? Blocked, ReasonShape[] Reasons);

/// <summary>A reason for a reputation. Kind is null for a ban from before a restart.</summary>
internal sealed record ReasonShape(string? Kind, long Time, string Evidence);

/// <summary>An operator's decision about a peer, and the reputation before it.</summary>
internal sealed record JudgementShape(string Did, string Decided, ReputationShape Before);

internal sealed record RemovedShape(string Address, bool Removed);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record BlockRequestShape(string? Reason);
