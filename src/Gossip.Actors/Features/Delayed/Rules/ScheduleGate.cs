namespace Gossip.Actors.Features.Delayed.Rules;

/// <summary>
/// Decides which due messages of a topic a node may publish. It adds one condition to those of the
/// <see cref="ActionGate"/>: a schedule is not taken from a node that can publish it.
/// </summary>
internal sealed class ScheduleGate(Did self)
{
    private readonly string _self = self.ToString();

    /// <summary>When the clock of each member was last seen to differ from this node's.</summary>
    private readonly Dictionary<Did, TimeSpan> _dissentedAt = [];

    /// <summary>Returns the test for the due messages at the moment of a verdict.</summary>
    public Func<ScheduleTurn, bool> CreateFilter(ActionVerdict verdict)
    {
        var situation = verdict.Situation;
        foreach (var (witness, _) in situation.Clock.Dissenters)
        {
            _dissentedAt[witness.Did] = situation.Now;
        }

        var holders = situation.Contact.Links.Values
            .Where(link => situation.Copies.Any(copy => copy.Did == link.Member))
            .Concat(situation.RunningSeats)
            .DistinctBy(link => link.Member).ToDictionary(link => $"{link.Member}");
        return turn => turn.Terms.Author == _self
            ? verdict.Allows(ActionTerms.Own(verdict.Patience) with { MadeAt = turn.MadeAt })
            : verdict.Allows(ActionTerms.Shared(verdict.Patience))
                && (!holders.TryGetValue(turn.Terms.Author, out var author)
                    || IsOverdue(turn, author.Member, author.Since, verdict));
    }

    /// <summary>
    /// A connected author that is long overdue cannot publish, for example on a full disk. While
    /// its clock differs, it is not overdue by its own time, and later it corrects the schedule.
    /// </summary>
    private bool IsOverdue(
        ScheduleTurn turn, Did author, TimeSpan connectedAt, ActionVerdict verdict)
    {
        TimeSpan[] starts =
        [
            TimeSpan.FromMilliseconds(Math.Max(0, turn.At)), turn.KnownSince, connectedAt,
            verdict.Situation.Contact.ResumedAt, _dissentedAt.GetValueOrDefault(author),
        ];
        var overdue = verdict.Situation.Now - starts.Max();
        return overdue >= verdict.Patience * ActionTerms.TakeOverTimeouts;
    }
}
