using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Fitness;

/// <summary>What an <see cref="ActionGate"/> has decided at one moment.</summary>
/// <param name="Situation">What the node knew.</param>
/// <param name="Patience">The setting <c>times.catch-up-timeout</c>.</param>
/// <param name="Hold">What holds back every step.</param>
internal sealed record ActionVerdict(
    ActionGate.Situation Situation, TimeSpan Patience, ActionHold Hold)
{
    /// <summary>The connected members with which the node must compare first.</summary>
    public ImmutableArray<Did> Uncompared { get; init; } = [];

    /// <summary>Since when the node has been without members that it has to wait for.</summary>
    public TimeSpan? AloneSince { get; init; }

    /// <summary>The same, without the connections that have ended before their comparison.
    /// </summary>
    public TimeSpan? FirstAloneSince { get; init; }

    public bool Allows(ActionTerms terms) =>
        Hold == ActionHold.None && HasWaitedAlone(terms) && TrustsTime(terms);

    private bool HasWaitedAlone(ActionTerms terms)
    {
        // No member can have canceled what this node has made since it lost them.
        if (AloneSince is not { } since || terms.MadeAt >= since)
        {
            return true;
        }

        var isFromBackup =
            Situation is { IsRestored: true, Contact.HasMetMember: false } && terms.MadeAt is null;
        var wait = isFromBackup ? terms.WaitIfRestored : terms.WaitAlone;
        return Situation.Now - (FirstAloneSince ?? since) >= wait;
    }

    /// <summary>
    /// A clock can be wrong since the start, which the hub or a further member is about to show.
    /// Only what was made in this run does not depend on it.
    /// </summary>
    private bool TrustsTime(ActionTerms terms)
    {
        var clock = Situation.Clock;
        var awaitsVote = !clock.IsVouchedFor && clock.Uncertainty > clock.Error
            && Situation.Now - Situation.Contact.ResumedAt < Patience;
        return terms.Clock switch
        {
            ActionClock.Own => terms.MadeAt is not null || !(clock.AwaitsWitness || awaitsVote),
            ActionClock.Shared => clock.IsReliable,
            _ => true,
        };
    }
}

/// <summary>Why no irreversible step may be taken.</summary>
internal enum ActionHold
{
    None,
    Comparing,
    Receiving,
    StoreFails,
    Withdrawn,
    Seats,
}

/// <summary>How a step depends on the time of day.</summary>
internal enum ActionClock
{
    None,

    /// <summary>This node has set the deadline, and keeps it also while it is in doubt.</summary>
    Own,

    /// <summary>Another node may have set the deadline.</summary>
    Shared,
}

/// <summary>Describes a step that cannot be undone.</summary>
/// <param name="WaitAlone">How long a node without its members waits for them.</param>
/// <param name="WaitIfRestored">The same for a node whose store may be much older.</param>
/// <param name="Clock">How the step depends on the time of day.</param>
internal readonly record struct ActionTerms(
    TimeSpan WaitAlone, TimeSpan WaitIfRestored, ActionClock Clock)
{
    /// <summary>A node waits this many timeouts before it acts in the place of another.</summary>
    public const int TakeOverTimeouts = 4;

    /// <summary>A restored store can lack cancellations that were made long ago.</summary>
    private const int RestoredTimeouts = 40;

    /// <summary>When this run made the write that causes the step; null for any other.</summary>
    public TimeSpan? MadeAt { get; init; }

    /// <summary>Returns the terms for what this node has written itself.</summary>
    public static ActionTerms Own(TimeSpan patience) =>
        new(patience, patience * RestoredTimeouts, ActionClock.Own);

    /// <summary>Returns the terms for what any node may have written.</summary>
    public static ActionTerms Shared(TimeSpan patience) =>
        new(patience * TakeOverTimeouts, patience * RestoredTimeouts, ActionClock.Shared);
}
