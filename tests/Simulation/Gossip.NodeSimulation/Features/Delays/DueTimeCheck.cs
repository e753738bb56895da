namespace Gossip.NodeSimulation;

/// <summary>
/// A message is never published early by a trusted clock. The name of a finding says which node
/// knew that its clock was wrong.
/// </summary>
internal sealed class DueTimeCheck(DelaysFeature delays)
{
    /// <summary>A node looks at its clock, and stores a doubt, once in this time.</summary>
    private static readonly TimeSpan StoringTime = TimeSpan.FromSeconds(1);

    private Accidents Accidents => delays.World.Accidents;

    public void Check(DelayedPublication publication)
    {
        var message = publication.Message;
        var early = message.DueAt - message.ReadAt!.Value;
        var tolerance = Accidents.Include(FaultKinds.Clock)
            ? ClockBelief.Tolerance
            : DelayedPublication.Rounding;
        if (early <= tolerance)
        {
            return;
        }

        var text = $"{publication}, {early.TotalSeconds:F3} s early.";
        var lag = -message.SchedulingErrors.Append(TimeSpan.Zero).Min();
        if (early <= tolerance + lag)
        {
            CheckScheduler(message, text);
        }
        else if (HasForgottenDoubt(publication))
        {
            var state = publication.States[^1].Clock.Status.IsInDoubt ? "doubts" : "trusts";
            delays.Fail(
                "early.doubt-forgotten",
                $"{text} It {state} a clock that it knew to be wrong before its restart.");
        }
        else if (early > tolerance + lag + FindExcusableLead(publication))
        {
            delays.Fail("early", text);
        }
    }

    private void CheckScheduler(DelayedMessage message, string text)
    {
        if (message.Attempts is [{ Clock.IsCorrected: false } call]
            && call.Holder.History.KnewOfError(call.Clock))
        {
            delays.Fail(
                "early.scheduled-in-doubt", $"{text} The clock had jumped back before {call}.");
        }
    }

    private bool HasForgottenDoubt(DelayedPublication publication)
    {
        var error = publication.By.History.InitialError;
        return error > ClockBelief.Tolerance && delays.Holders
            .TakeWhile(holder => holder != publication.By)
            .Where(publication.By.SharesDiskWith)
            .Any(earlier => CouldStoreDoubt(earlier, error));
    }

    private bool CouldStoreDoubt(ScheduleHolder node, TimeSpan error) =>
        node.History.Samples is [.., var last]
        && node.History.Since(last.At - StoringTime) is [var first, _, ..]
        && first.Clock.RawError == error && last.Clock.RawError == error
        && node.History.KnewOfError(first.Clock)
        && !Accidents.All.Any(accident =>
            (accident.Kind & (FaultKinds.StoreFailure | FaultKinds.SlowDisk)) != 0
            && accident.Involves(node.Machine)
            && accident.From <= last.At && !(accident.Until < first.At));

    /// <summary>A node is misled if it has seen no jump, or if other clocks are wrong too.
    /// </summary>
    private TimeSpan FindExcusableLead(DelayedPublication publication)
    {
        var node = publication.By;
        var canBeMisled = node.History.InitialError > TimeSpan.Zero || delays.Machines.Any(
            other => other != node.Machine && Accidents.Include(FaultKinds.Clock, other));
        return canBeMisled ? publication.States.Max(state => state.Clock.Error) : TimeSpan.Zero;
    }
}
