using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>Puts and deletes keys, remembers every call, and checks the versions.</summary>
internal sealed class ValueWriter(LatestFeature latest)
{
    private static readonly Situation Outvoted = new("latest: a node with an outvoted clock wrote");
    private static readonly Situation Raised =
        new("latest: a write had seen a version that was ahead of its clock");

    private static readonly Situation Tie = new("latest: a node wrote one version twice");

    public List<ValueWrite> Writes { get; } = [];

    public List<string> Keys => [.. Writes.Select(write => write.Key).Distinct()];

    public async Task WriteAsync(Instance instance, Command step)
    {
        var before = await latest.Reader.ReadAsync(instance, step.Text("key"));
        var first = step.Has("batch") ? AddWrite(instance, CreateFirstStep(step), before) : null;
        var write = AddWrite(instance, step, before);
        write.Preceding = first;
        var earlier = Writes.FindAll(other => other.Key == write.Key && other.IsAcknowledged);
        PublishReceipt receipt;
        try
        {
            receipt = await SendAsync(write);
        }
        finally
        {
            first?.Clocks.Add(ClockBelief.Read(instance));
            write.Clocks.Add(ClockBelief.Read(instance));
        }

        write.AcknowledgedAt = latest.World.Now;
        instance.Note($"wrote {write}");
        latest.CheckReceipt(instance, write.Marker);
        var after = await latest.Reader.ReadBackAsync(write);
        if (!write.HasGivenVersion && latest.World.CatchUps.Applies)
        {
            CheckOrder(write, earlier, after);
        }

        CheckSuperseded(write, receipt, before, after);
        if (!write.HasGivenVersion)
        {
            CheckVersion(write);
        }
    }

    /// <summary>The argument "batch" has the number of a put that comes first in the same call.
    /// </summary>
    private static Command CreateFirstStep(Command step)
    {
        var version = step.Find("batch-version") is { } given ? $"version={given}" : "";
        return Command.Parse($"put key={step.Text("key")} n={step.Text("batch")} {version}");
    }

    private static async Task<PublishReceipt> SendAsync(ValueWrite write)
    {
        var values = LatestFeature.GetValues(write.Instance);
        if (write.HasGivenVersion || write.Preceding is not null)
        {
            var batch = new[] { write.Preceding, write }.OfType<ValueWrite>();
            return (await values.WriteAsync(batch.Select(Convert)))[^1];
        }

        var options = new PublishOptions { Headers = write.Headers, TimeToLive = write.TimeToLive };
        return write.IsDeletion
            ? await values.DeleteAsync(write.Key, options)
            : await values.PutAsync(write.Key, write.Marker, options);
    }

    private static LatestWrite Convert(ValueWrite write)
    {
        var message = OutgoingMessage.Of(write.Marker) with
        {
            Headers = write.Headers,
            TimeToLive = write.TimeToLive,
        };
        var version = write.HasGivenVersion ? write.Version : null;
        return write.IsDeletion
            ? LatestWrite.Delete(write.Key, message)
            : LatestWrite.Put(write.Key, message) with
            {
                Version = version is { } time ? LatestWrite.VersionAt(time) : null,
            };
    }

    private ValueWrite AddWrite(Instance instance, Command step, ValueState before)
    {
        var marker = Markers.Of(latest.Name, step.Number("n"));
        Writes.Add(new(marker, step, instance, FindReplaced(instance, step, before)));
        return Writes[^1];
    }

    private void CheckSuperseded(
        ValueWrite write, PublishReceipt receipt, ValueState before, ValueState after)
    {
        var isWrong = receipt.IsSuperseded
            ? !write.HasGivenVersion || after.Winner == write
            : write.HasGivenVersion && before.Winner?.Version > write.Version;
        if (isWrong && !latest.World.Accidents.Include(FaultKinds.Fork)
            && !latest.Snapshots.MayHaveDropped(before.Winner ?? write, after))
        {
            latest.Fail("wrong-superseded", $"{write} has IsSuperseded = {receipt.IsSuperseded}.");
        }
    }

    /// <summary>
    /// Of two writes with the same given version, the later one of a log wins. An instance keeps
    /// its log unless its clock jumps, a disk is lost, or its database is interrupted.
    /// </summary>
    private ValueWrite? FindReplaced(Instance instance, Command step, ValueState state)
    {
        if (ValueWrite.FindGivenVersion(step) is not { } version)
        {
            return state.Winner;
        }

        var isTie = state.Winner?.Version == version && state.Winner.Instance == instance
            && !latest.World.Accidents.Include(FaultKinds.Clock | FaultKinds.DiskLoss)
            && !latest.World.Accidents.Include(
                FaultKinds.DatabaseOutage, instance.Machine,
                state.Winner.AcknowledgedAt ?? TimeSpan.Zero);
        latest.World.Ledger.Count(Tie, isTie);
        return isTie ? state.Winner : null;
    }

    /// <summary>With seats, a write wins over those that had returned before it began.</summary>
    private void CheckOrder(ValueWrite write, List<ValueWrite> earlier, ValueState after)
    {
        if (earlier.Find(other => (write.Version <= other.Version || after.Winner == other)
            && !latest.Reader.MayHaveVanished(other, new(null, null))) is { } winner)
        {
            latest.Fail("overtaken", $"{write} does not win over the earlier {winner}.");
        }
    }

    /// <summary>
    /// A version is the node's corrected time, unless another write has raised it. That makes the
    /// later of two concurrent writes win. Members that disagree use the earliest clock.
    /// </summary>
    private void CheckVersion(ValueWrite write)
    {
        latest.World.Ledger.Count(Outvoted, write.Clocks[0].IsCorrected);
        latest.World.Ledger.Count(Raised, write.Seen?.Version > write.LatestTime);
        if (write.Seen is { } seen && write.Version <= seen.Version
            && !latest.Reader.MayHaveVanished(seen, new(null, null)))
        {
            latest.Fail("version-not-raised", $"{write} has no higher version than {seen}.");
        }

        var highest = Writes.Where(other => other.Key == write.Key).Max(
            other => other.HasGivenVersion ? other.Version + 0.001.Seconds() : other.LatestTime);
        if (write.Version < write.EarliestVersion || write.Version > highest)
        {
            latest.Fail(
                "wrong-version",
                $"{write} has the version {write.Version:O}, although {write.Instance} "
                + $"knew the time as {write.Clocks[0].Time:O}.");
        }
    }
}
