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
        var marker = Markers.Of(latest.Name, step.Number("n"));
        var write = new ValueWrite(marker, step, instance, FindReplaced(instance, step, before));
        Writes.Add(write);
        try
        {
            await SendAsync(write);
        }
        finally
        {
            write.Clocks.Add(ClockBelief.Read(instance));
        }

        write.IsAcknowledged = true;
        instance.Note($"wrote {write}");
        latest.CheckReceipt(instance, marker);
        await latest.Reader.ReadBackAsync(write);
        if (!write.HasGivenVersion)
        {
            CheckVersion(write);
        }
    }

    private static Task SendAsync(ValueWrite write)
    {
        var values = LatestFeature.GetValues(write.Instance);
        var options = new PublishOptions
        {
            Headers = new Dictionary<string, string> { [ValueWrite.Header] = write.Marker },
            TimeToLive = write.TimeToLive,
        };
        if (write.HasGivenVersion)
        {
            var version = LatestWrite.VersionAt(write.Version!.Value);
            var put = LatestWrite.Put(write.Key, write.Marker) with { Version = version };
            return values.WriteAsync([put], options);
        }

        return write.IsDeletion
            ? values.DeleteAsync(write.Key, options)
            : values.PutAsync(write.Key, write.Marker, options);
    }

    /// <summary>
    /// Of two writes with the same given version, the later one of a log wins. An instance keeps
    /// its log unless its clock jumps or a disk is lost.
    /// </summary>
    private ValueWrite? FindReplaced(Instance instance, Command step, ValueState state)
    {
        if (ValueWrite.FindGivenVersion(step) is not { } version)
        {
            return state.Winner;
        }

        var isTie = state.Winner?.Version == version && state.Winner.Instance == instance
            && !latest.World.Accidents.Include(FaultKinds.Clock | FaultKinds.DiskLoss);
        latest.World.Ledger.Count(Tie, isTie);
        return isTie ? state.Winner : null;
    }

    /// <summary>
    /// A version is the node's corrected time, unless another write has raised it. That makes the
    /// later of two concurrent writes win.
    /// </summary>
    private void CheckVersion(ValueWrite write)
    {
        latest.World.Ledger.Count(Outvoted, write.Clocks[0].IsCorrected);
        latest.World.Ledger.Count(Raised, write.Seen?.Version > write.LatestTime);
        var highest = Writes.Where(other => other.Key == write.Key).Max(other => other.LatestTime);
        if (write.Version < write.EarliestTime || write.Version > highest)
        {
            latest.Fail(
                "wrong-version",
                $"{write} has the version {write.Version:O}, although {write.Instance} "
                + $"knew the time as {write.Clocks[0].Time:O}.");
        }
    }
}
