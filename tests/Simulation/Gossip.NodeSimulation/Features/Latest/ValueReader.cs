using Gossip.Actors.Api.Packages;

namespace Gossip.NodeSimulation;

/// <summary>The winning write of a key, and its value unless it is deleted or expired.</summary>
internal sealed record ValueState(ValueWrite? Winner, string? Value)
{
    public override string ToString() =>
        Value ?? (Winner is null ? "nothing" : $"no value after {Winner}");
}

/// <summary>Reads keys, and checks that none goes back or expires at the wrong time.</summary>
internal sealed class ValueReader(LatestFeature latest)
{
    private static readonly Situation Expired = new("latest: a read found an expired value");

    private readonly Dictionary<(StoreId, string Key), ValueWrite?> _shown = [];

    public async Task<ValueState> ReadAsync(Instance instance, string key)
    {
        var place = (instance.Store, key);
        var earlier = _shown.GetValueOrDefault(place);
        var state = await ReadConsistentlyAsync(instance, key);
        if (instance.HasLostSeat)
        {
            return state;
        }

        _shown[place] = state.Winner;
        if (earlier is not null && Contradicts(state, earlier))
        {
            latest.Fail("went-back", $"{instance} has {state} for {key}, and had {earlier}.");
        }

        CheckValue(instance, state);
        return state;
    }

    public async Task<ValueState> ReadBackAsync(ValueWrite write)
    {
        var state = await ReadAsync(write.Instance, write.Key);
        if (Contradicts(state, write))
        {
            latest.Fail("own-write-missing", $"{write.Instance} has {state} after its {write}.");
        }

        return state;
    }

    /// <summary>A fork withdraws writes until they are published again.</summary>
    public bool MayHaveVanished(ValueWrite known, ValueState state) =>
        latest.World.Accidents.Include(FaultKinds.Fork, known.Instance.Machine)
        || latest.Snapshots.MayHaveDropped(known, state);

    private bool Contradicts(ValueState state, ValueWrite known) =>
        known.WinsOver(state.Winner) && !MayHaveVanished(known, state);

    /// <summary>The state takes two calls, between which a write can arrive.</summary>
    private async Task<ValueState> ReadConsistentlyAsync(Instance instance, string key)
    {
        var values = LatestFeature.GetValues(instance);
        while (true)
        {
            var before = Identify(
                await values.Winners().GetWinningWriteAsync(key, instance.Stopping));
            var clock = ClockBelief.Read(instance);
            var value = await values.GetAsync(key, instance.Stopping);
            var after = Identify(
                await values.Winners().GetWinningWriteAsync(key, instance.Stopping));
            if (before == after && clock == ClockBelief.Read(instance))
            {
                return new(after, value?.Value);
            }
        }
    }

    private ValueWrite? Identify(WinningWrite? winner)
    {
        if (winner is null)
        {
            return null;
        }

        var marker = winner.Headers[ValueWrite.Header];
        var write = latest.Writer.Writes.Single(write => write.Marker == marker);
        write.Version ??= DateTimeOffset.UnixEpoch + TimeSpan.FromMicroseconds(winner.Version);
        return write;
    }

    private void CheckValue(Instance instance, ValueState state)
    {
        var written = state.Winner is { IsDeletion: false } put ? put.Marker : null;
        var hasExpired = state is { Value: null, Winner.TimeToLive: not null };
        latest.World.Ledger.Count(Expired, hasExpired);
        if (state.Value != written && !hasExpired)
        {
            latest.Fail("wrong-value", $"{instance} has {state}, although {state.Winner} wins.");
        }

        if (state.Winner is not { TimeToLive: { } life, IsAcknowledged: true } write)
        {
            return;
        }

        var now = ClockBelief.Read(instance).EarliestTime;
        if (hasExpired && now < write.EarliestTime + life)
        {
            latest.Fail("expired-early", $"{instance} hides {write} at its time {now:O}.");
        }
        else if (!hasExpired && now > FindLatestStart(write) + life)
        {
            latest.Fail("expired-shown", $"{instance} shows {write} at its time {now:O}.");
        }
    }

    /// <summary>A node in doubt may count a time to live from the latest clock that it has seen.
    /// </summary>
    private DateTimeOffset FindLatestStart(ValueWrite write)
    {
        var lead = latest.World.Story.Steps.Where(step => step.Command.Name == "clock")
            .Sum(step => Math.Max(0, step.Command.Duration("by").TotalSeconds));
        return write.Clocks.Where(clock => clock.Status.IsInDoubt)
            .Select(clock => clock.TrueTime + TimeSpan.FromSeconds(lead + 1))
            .Append(write.LatestTime).Max();
    }
}
