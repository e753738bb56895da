using System.Collections.Immutable;
using Gossip.Actors.Trust;

namespace Gossip.Actors.Features.Trust.Rules;

/// <summary>Rules for the members of a topic that trust gates.</summary>
/// <param name="MinTrust">The lowest score that admits an identity.</param>
/// <param name="Hysteresis">
/// A member stays until its score is this much below the minimum, so that small changes do not
/// remove it. 0: no tolerance. A member whose score is 0 is removed at once.
/// </param>
/// <param name="MembersMax">
/// Limit for members; the most trusted come first. Each admission is an entry that stays for ever.
/// </param>
internal sealed record TrustGateOptions(
    Score MinTrust, Score Hysteresis = default, int MembersMax = 4096)
{
    /// <summary>The lowest score with which a member stays.</summary>
    public Score StayTrust =>
        Score.OfTrillionths(Math.Max(0, MinTrust.Trillionths - Hysteresis.Trillionths));
}

/// <summary>
/// Member of a gated topic. Members by other rights than trust (the owner, a delegate, an identity
/// that the owner invited) stay whatever the score.
/// </summary>
internal sealed record GateMember(Did Who, bool IsByTrust = true);

/// <summary>Identities to admit, the most trusted first, and members to remove, by DID.</summary>
internal sealed record GateDecision(ImmutableArray<Did> Admit, ImmutableArray<GateMember> Close);

/// <summary>Decides which identities a topic's gate admits, and which members it removes.</summary>
internal static class TrustGate
{
    /// <param name="rules">The topic's.</param>
    /// <param name="members">The current members.</param>
    /// <param name="ranked">
    /// Scores from the owner's viewpoint; an identity that is missing has 0.
    /// </param>
    public static GateDecision Decide(
        TrustGateOptions rules, IEnumerable<GateMember> members, IEnumerable<ScoredIdentity> ranked)
    {
        var scores = ranked.DistinctBy(r => r.Subject).ToDictionary(r => r.Subject, r => r.Score);
        var all = members.ToArray();
        GateMember[] close =
        [
            .. all.Where(m => m.IsByTrust
                    && scores.GetValueOrDefault(m.Who) is var score
                    && (score < rules.StayTrust || score == Score.Zero))
                .OrderBy(m => m.Who),
        ];
        var isIn = all.Select(m => m.Who).ToHashSet();
        var room = rules.MembersMax - (all.Count(m => m.IsByTrust) - close.Length);
        return new(
            [
                .. scores.Where(s => s.Value >= rules.MinTrust
                        && s.Value > Score.Zero
                        && !isIn.Contains(s.Key))
                    .OrderByDescending(s => s.Value)
                    .ThenBy(s => s.Key)
                    .Take(Math.Max(0, room))
                    .Select(s => s.Key),
            ],
            [.. close]);
    }
}
