namespace Gossip.Actors.Node.Frame.Stages;

/// <summary>Gives the steps of a stop their limits, and collects what they could not do.</summary>
/// <param name="plan">The plan for the rest of the stop.</param>
/// <param name="time">The node's clock.</param>
/// <param name="deadline">Ends the waits of the stage.</param>
internal sealed class NodeStop(StopPlan plan, TimeProvider time, CancellationToken deadline)
{
    public StopPlan Plan => plan;

    public CancellationToken Deadline => deadline;

    /// <summary>Ends the waits for members, so that time is left for the goodbyes.</summary>
    public CancellationToken EvacuationDeadline { get; init; }

    /// <summary>Continues the words "The node stopped". A later step replaces it.</summary>
    public string? Shortfall { get; set; }

    /// <summary>Whether an actor has not ended in time, and may be blocking its thread.</summary>
    public bool HasBlockedActor { get; set; }

    /// <summary>Waits for a task until the deadline, and never throws.</summary>
    public Task WaitAsync(Task task) => task.WaitOrAbandonAsync(deadline);

    /// <summary>Waits for the end of actors, which a blocked one would delay forever.</summary>
    public async Task WaitForActorsAsync(Task end)
    {
        using var late = HasBlockedActor ? new CancellationTokenSource(plan.Close, time) : null;
        var wait = late is null ? end : end.WaitOrAbandonAsync(late.Token);
        await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        HasBlockedActor |= !wait.IsCompletedSuccessfully;
        await wait.ConfigureAwait(false);
    }
}
