using System.Collections.Immutable;

namespace Gossip.Actors.Protocol;

/// <summary>
/// Trust in one identity, with its score at a time, the end of its ban, and its last misconduct.
/// Times are Unix milliseconds.
/// </summary>
public sealed record PeerReputation(
    ReputationLevel Level,
    double Score,
    long ScoredAt,
    long? BannedUntil,
    ImmutableArray<PeerReason> Reasons)
{
    internal static readonly PeerReputation Unknown = new(ReputationLevel.Good, 0, 0, null, []);

    /// <summary>The operator's reason for a block; null when there is none.</summary>
    public string? Blocked { get; init; }

    /// <summary>True when the identity is banned or blocked: no link with it is allowed.</summary>
    public bool IsBarred => Level is ReputationLevel.Banned or ReputationLevel.Blocked;

    /// <summary>Returns this reputation with its score decayed to another time.</summary>
    internal PeerReputation At(long unixMilliseconds, TimeSpan halfLife)
    {
        var passed = TimeSpan.FromMilliseconds(Math.Max(0, unixMilliseconds - ScoredAt));
        return this with
        {
            Score = Score * Math.Pow(0.5, passed / halfLife),
            ScoredAt = unixMilliseconds,
        };
    }

    /// <summary>Reason why no link is allowed, in words.</summary>
    public string BarReason => Blocked is { } why
        ? $"blocked by the operator: {why}"
        : $"temporarily banned: {Reasons.LastOrDefault()?.ToString() ?? "the reason was not kept"}";
}

/// <summary>
/// One misconduct and its evidence. The kind is null for a ban that an earlier process of this node
/// imposed: its evidence is then the reason that was kept.
/// </summary>
public sealed record PeerReason(Misconduct? Kind, long Time, string Evidence)
{
    public override string ToString() => Kind is null ? Evidence : $"{Words}: {Evidence}";

    private string Words => Kind switch
    {
        Misconduct.SignatureWrong => "an invalid signature on its own entry",
        Misconduct.ProtocolAbuse => "abuse of the protocol",
        Misconduct.PromiseBroken => "offered entries were not delivered",
        _ => "rate limit exceeded",
    };
}
