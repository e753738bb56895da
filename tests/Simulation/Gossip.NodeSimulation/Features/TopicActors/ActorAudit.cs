using Change = Gossip.NodeSimulation.ListActor.Change;

namespace Gossip.NodeSimulation;

/// <summary>Compares the last answer of an actor with the receipts and with its node's topics.
/// </summary>
internal sealed class ActorAudit(ActorsFeature feature, Instance instance, ActorHistory history)
{
    private static readonly Situation Outlived =
        new("actors: a restarted actor knew messages that retention had deleted");

    private readonly List<Change> _state = [.. history.Answer.Where(c => c.Id is not null)];

    private World World => feature.World;

    private IEnumerable<string> Counted => _state.Select(change => change.Marker);

    public async Task<List<Finding>> FindUnmetAsync()
    {
        var stored = await ReadAllAsync(ActorsFeature.Topic);
        var output = await ReadAllAsync(ActorsFeature.OutputTopic);
        World.Ledger.Count(
            Outlived, instance.CreatedAt > feature.Keep && Counted.Except(stored).Any());
        var letters = feature.HasDeadLetters ? await ReadAllAsync(ActorsFeature.DeadTopic) : null;
        return
        [
            .. CompareWithReceipts(), .. CompareWithTopic(stored), .. CompareOutput(output),
            .. CompareOutputOrder(output), .. CompareSharedOutput(output),
            .. letters is null ? [] : CompareLetters(stored, letters),
        ];
    }

    private ValueTask<List<string>> ReadAllAsync(string topic) => instance.Node
        .SubscribeAsync<string>(topic, new() { StopAtEnd = true }, instance.Stopping)
        .Select(delivery => delivery.Value)
        .ToListAsync();

    /// <summary>A letter names one copy of its message, and instances can get different ones.
    /// </summary>
    private IEnumerable<Finding> CompareLetters(List<string> stored, List<string> letters) =>
        from marker in stored.Except(Counted)
        where !World.Accidents.Include(FaultKinds.DiskLoss)
        let count = letters.Count(marker.Equals)
        where count == 0
            || (count > 1 && !feature.Inputs[marker].IsRetried && !feature.MayMissCopies)
        select feature.Describe("dead-letter", $"{instance} has {count} letters for {marker}.");

    /// <summary>A message that is published again after a fork gets its output again.</summary>
    private IEnumerable<Finding> CompareSharedOutput(List<string> output) =>
        from marker in Counted
        where !World.Accidents.Include(FaultKinds.DiskLoss | FaultKinds.Clock)
        let count = output.Count(history.SharedOutputFor(marker).Equals)
        where count != 1
        select feature.Describe(
            "shared-output", $"{instance} reads the output for {marker} {count} times.");

    private IEnumerable<Finding> CompareWithReceipts() =>
        from input in feature.Inputs.Values
        where input.AcknowledgedAt is not null && !World.Copies.WasDestroyed(input.Marker)
        where !Counted.Contains(input.Marker) && !MayBeDeletedUnseen(input)
        where !history.Failures.MayHaveSkipped(input.Marker)
        select feature.Describe("lost", $"The state at {instance} lacks {input.Marker}.");

    /// <summary>Retention does not wait for a node that is away.</summary>
    private bool MayBeDeletedUnseen(ActorInput input)
    {
        if (feature.Keep is not { } keep)
        {
            return false;
        }

        // A seat can be vacant long after a fault.
        var lasting =
            World.Story.HasSeats ? FaultKinds.Any : FaultKinds.DiskLoss | FaultKinds.Clock;
        var wasAway = World.Accidents.Include(lasting)
            || World.Accidents.Disturb(FaultKinds.Any, input.At, input.At + keep);
        return history.WasDiscarded || World.Accidents.Include(FaultKinds.Fork)
            || (wasAway && input.AcknowledgedAt != history);
    }

    private IEnumerable<Finding> CompareWithTopic(List<string> stored)
    {
        var omitted = stored.Except(Counted);
        foreach (var marker in omitted.Where(marker => !history.Failures.MayHaveSkipped(marker)))
        {
            yield return feature.Describe("skipped", $"The actor at {instance} omits {marker}.");
        }

        if (feature.Keep is not null)
        {
            yield break;
        }

        foreach (var marker in Counted.Except(stored))
        {
            yield return feature.Describe(
                "withdrawn-counted", $"{instance} counts {marker}, but does not deliver it.");
        }

        if (!Counted.Intersect(stored).SequenceEqual(stored.Intersect(Counted)))
        {
            yield return feature.Describe("order", $"The actor at {instance} has another order.");
        }
    }

    /// <summary>A message that has failed for good has no output.</summary>
    private IEnumerable<Finding> CompareOutputOrder(List<string> output) =>
        World.Accidents.Include(FaultKinds.DiskLoss) || history.WasDiscarded
        || history.ContinuesOthers
        || output.Where(history.IsOwnOutput).SequenceEqual(_state.Select(history.OutputFor))
            ? []
            : [feature.Describe("output-differs", $"{instance} has other output than its state.")];

    /// <summary>Output can be destroyed with a disk, or be published again after a restore.
    /// </summary>
    private IEnumerable<Finding> CompareOutput(List<string> output) =>
        from change in _state
        where !World.Accidents.Include(FaultKinds.DiskLoss, instance.Machine)
        let count = output.Count(history.OutputFor(change).Equals)
        where count > 1 || (count == 0 && !history.ContinuesOthers)
        select feature.Describe(
            count == 0 ? "output-missing" : "output-repeated",
            $"{instance} has published its output for {change.Marker} {count} times.");
}
