using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Features.SharedDatabase.Rules;

namespace Gossip.NodeSimulation;

/// <summary>
/// An instance that runs on a dump of a service's database, as in a test environment. It has the
/// keys and the stored secret, and dials both services, but lacks the configured secret.
/// </summary>
internal sealed class DatabaseCopy
{
    /// <summary>Enough for the start and several dials.</summary>
    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(15);

    private static readonly Situation Refused = new("services: a copy had to report a refusal");

    private readonly ServicesFeature _feature;
    private readonly TimeSpan _takenAt;
    private readonly TimeSpan _duration;
    private readonly HashSet<string?> _refusers = [];

    public DatabaseCopy(ServicesFeature feature, Command step, string name)
    {
        (_feature, Service, _duration) = (feature, step.Text("of"), step.Duration("for"));
        _takenAt = World.Now;
        var original = Service == ServiceMessages.Shop ? World.Database! : feature.Billing.Database;
        Machine = new(World, name) { OtherDatabase = original.CreateCopy($"{name}-") };
    }

    public string Service { get; }

    public Machine Machine { get; }

    public string[] Bootstrap => World.Story.CanDialAll
        ? [_feature.Billing.Address, _feature.ShopAddress]
        : [_feature.Billing.Address];

    private World World => _feature.World;

    public void Start()
    {
        var running = World.Accidents.BeginHarmless(FaultKinds.None, []);
        Machine.StartUnlessHeld();
        World.Loop.Schedule(_duration, () =>
        {
            Array.ForEach(Bootstrap, CheckRefusal);
            Machine.HoldDown(Ending.Stop, running.End);
        });
    }

    public void OnStarted(Instance instance)
    {
        foreach (var service in new[] { ServiceMessages.Shop, ServiceMessages.Billing })
        {
            var topic = ServiceMessages.TopicOf(service);
            instance.KeepRunning("reader", () => ReadAsync(instance, topic));
            instance.KeepRunning(
                "publish", () => instance.Node.PublishAsync(topic, $"the message of {Machine}"));
        }

        instance.Start(() => WatchAsync(instance));
    }

    private async Task ReadAsync(Instance instance, string topic)
    {
        await foreach (var message in
            instance.Node.SubscribeAsync<string>(topic, new(), instance.Stopping))
        {
            if (_feature.Messages.FindSendingTime(message.Value) > _takenAt)
            {
                _feature.Fail("production-reaches-copy", $"{instance} has {message.Value}.");
            }
        }
    }

    private async Task WatchAsync(Instance instance)
    {
        while (instance.IsServing)
        {
            // The node of a vacant seat that the copy reads has no name.
            if (instance.Node.Peers().FirstOrDefault(
                row => row is { IsConnected: true, Name.Length: > 0 }) is { } peer)
            {
                _feature.Fail("copy-connected", $"{instance} is connected to {peer.Name}.");
            }

            _refusers.UnionWith(instance.Node.Status().Problems
                .Where(problem => problem.Code == NodeProblemCodes.PeerRefused)
                .Select(problem => problem.Subject));
            await instance.DelayAsync(1.Seconds());
        }
    }

    /// <summary>The seats of its own service look held until their leases have ended.</summary>
    private void CheckRefusal(string address)
    {
        var isBilling = address == _feature.Billing.Address;
        var isOwn = isBilling == (Service == ServiceMessages.Billing);
        var needed = isOwn ? NoticeTime + SeatList.Lease : NoticeTime;
        var wasAvailable = isBilling
            ? !_feature.Billing.WasDisturbed(_takenAt)
            : !World.Accidents.Include(FaultKinds.Any, since: _takenAt);
        if (wasAvailable && _duration >= needed)
        {
            World.Ledger.Count(Refused);
            if (!_refusers.Contains(address))
            {
                _feature.Fail("refusal-unreported", $"{Machine} says nothing about {address}.");
            }
        }
    }
}
