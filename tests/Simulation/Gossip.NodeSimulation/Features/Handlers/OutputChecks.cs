using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>Checks that readers get each output as often as it is promised.</summary>
internal sealed class OutputChecks(HandlersFeature feature)
{
    private static readonly Situation Repeated =
        new("handlers: two attempts published an equal output directly");

    private readonly TimerRules _timers = new(feature);
    private readonly Dictionary<Machine, List<Message<string>>> _stored = [];

    /// <summary>When the first reader got each output.</summary>
    private readonly Dictionary<string, TimeSpan> _readAt = [];

    private World World => feature.World;

    public Task FollowAsync(Instance instance) => ReadAsync(instance, new());

    public async Task AuditAsync(Instance instance) =>
        _stored[instance.Machine] = await ReadAsync(instance, new() { StopAtEnd = true });

    public IEnumerable<Finding> FindUnmet() =>
        from equal in feature.Effects
            .Where(effect => effect.Kind is EffectKind.Output or EffectKind.Timer)
            .GroupBy(effect => effect.Marker)
        let owed = CountOwed([.. equal])
        from node in _stored
        let count = node.Value.Count(message => message.Value == equal.Key)
        where count < owed
        select feature.Describe(
            equal.First().Kind == EffectKind.Timer ? "timer-missing" : "output-missing",
            $"{node.Key} delivers {count} of {owed} of {equal.Last()}.");

    private async Task<List<Message<string>>> ReadAsync(Instance instance, SubscribeOptions options)
    {
        List<Message<string>> received = [];
        await foreach (var message in instance.Node.SubscribeAsync<string>(
            HandlersFeature.OutputTopic, options, instance.Stopping))
        {
            var calls = feature.Effects.FindAll(effect => effect.Marker == message.Value);
            if (_readAt.TryAdd(message.Value, World.Now))
            {
                instance.Note($"read {message.Value}");
                CheckFirst(calls);
            }

            CheckRepeat(instance, calls, received.FindAll(m => m.Value == message.Value), message);
            received.Add(message);
        }

        return received;
    }

    private void CheckFirst(List<HandlerEffect> calls)
    {
        var possible = calls.FindAll(call => call.Promise != Promise.Absent);
        if (possible is [])
        {
            feature.Fail("uncommitted-published", $"A reader got {calls[^1]}.");
        }
        else if (possible[0].Kind == EffectKind.Timer)
        {
            _timers.CheckFiring(possible);
        }
    }

    private void CheckRepeat(
        Instance instance, List<HandlerEffect> calls, List<Message<string>> earlier,
        Message<string> message)
    {
        var possible = calls.FindAll(call => call.Promise != Promise.Absent);

        // Another attempt gives equal direct outputs the same ids.
        var allowed = possible is [{ IsDirect: true, Kind: EffectKind.Output }, ..]
            ? possible.CountBy(call => call.Attempt).Max(attempt => attempt.Value)
            : possible.Count;
        World.Ledger.Count(Repeated, allowed < possible.Count);
        if (earlier.Count >= Math.Max(allowed, 1) && !World.Accidents.Include(FaultKinds.Fork)
            && !earlier.Exists(other => World.Clocks.CanSeparate(other.Time, message.Time)))
        {
            feature.Fail("duplicate", $"{instance} has more than {allowed} of {calls[^1]}.");
        }
    }

    private int CountOwed(List<HandlerEffect> equal)
    {
        var first = equal[0];
        var promised = equal.FindAll(effect => effect.Promise == Promise.Present);
        if (promised is [] || World.Copies.WasDestroyed(first.Marker))
        {
            return 0;
        }

        // A search of the disks cannot tell a message from its schedule, or from an equal one.
        var hasLostDisk = World.Accidents.Include(FaultKinds.DiskLoss, since: first.CalledAt);
        if (first.Kind == EffectKind.Timer)
        {
            var mayBeLost = first.IsDirect && hasLostDisk && _readAt.ContainsKey(first.Marker);
            return !mayBeLost && promised.Exists(_timers.MustFire) ? 1 : 0;
        }

        return hasLostDisk ? 1 : promised.CountBy(effect => effect.Run).Max(run => run.Value);
    }
}
