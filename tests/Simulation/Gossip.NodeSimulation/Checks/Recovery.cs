namespace Gossip.NodeSimulation;

/// <summary>
/// After the last fault, waits until the nodes are healthy and have kept all promises. Whatever is
/// still unmet when nothing improves any more has failed.
/// </summary>
internal sealed class Recovery(World world)
{
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(10);

    /// <summary>The longest wait that the manual names for healthy nodes is about a minute.
    /// </summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(2);

    /// <summary>The longest wait that the manual names at all is ten minutes.</summary>
    private static readonly TimeSpan DurationMax = TimeSpan.FromMinutes(12);

    private readonly Operator _operator = new(world);

    public void Run()
    {
        var began = world.Now;
        world.Loop.RunFor(Round);
        foreach (var feature in world.Features)
        {
            feature.OnHealed();
        }

        var (alarmAt, progressAt) = (world.Now, world.Now);
        List<Finding> unmet = [];
        do
        {
            var before = unmet.Count;
            world.Loop.RunFor(Round);
            unmet = Audit();
            var alarms = world.Health.FindUnmet().ToList();
            unmet.AddRange(alarms);
            alarmAt = world.Health.IsAnyDegraded ? world.Now : alarmAt;
            progressAt = alarms.Count > 0 || unmet.Count != before ? world.Now : progressAt;
            if (world.Now - alarmAt >= SilenceMax)
            {
                // A stranded message needs a problem on some node, even if it arrives later.
                unmet.FindAll(finding => finding.IsLoss).ForEach(world.Ledger.Add);
            }

            _operator.ApplyRemedies();
        }
        while (unmet.Count > 0 && world.Now - progressAt < SilenceMax
            && world.Now - began < DurationMax);

        unmet.ForEach(world.Ledger.Add);
    }

    private List<Finding> Audit()
    {
        List<Finding> unread = [];
        var running = 0;
        foreach (var instance in world.Machines.Select(m => m.Serving).OfType<Instance>())
        {
            foreach (var feature in world.FeaturesOf(instance.Machine))
            {
                var hang = new Finding($"{feature.Name}.unreadable", $"{instance} hangs.");
                unread.Add(hang);
                running++;
                instance.Start(async () =>
                {
                    if (await Calls.TryAsync(() => feature.AuditAsync(instance)) is { } error)
                    {
                        unread.Add(hang with { Text = $"{instance}: {error.Message}" });
                    }

                    unread.Remove(hang);
                    running--;
                });
            }
        }

        world.Loop.RunUntil(() => running == 0, Round * 3);
        var unmet = world.Features.SelectMany(feature => feature.FindUnmet());
        return [.. unread, .. unmet, .. world.Stores.FindUnmet()];
    }
}
