using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// Each service publishes to a topic of its own, which a group of the other one handles. Every
/// acknowledged message must be handled, and first in the order of its key. The shop must handle it
/// again if a restore of its database has undone that.
/// </summary>
internal sealed class ServiceMessages(ServicesFeature feature)
{
    public const string Shop = "shop";
    public const string Billing = "billing";

    private static readonly Situation Ordered =
        new("services: a message followed one of its key from another instance");

    private readonly Dictionary<string, Sent> _sent = [];

    private World World => feature.World;

    public static string TopicOf(string service) => $"{service}.events";

    /// <summary>Returns when production began to publish a message; null if it never did.</summary>
    public TimeSpan? FindSendingTime(string text) => _sent.GetValueOrDefault(text)?.BeganAt;

    public void StartWorker(Instance instance)
    {
        var (own, other) = instance.Machine.IsNeighbor ? (Billing, Shop) : (Shop, Billing);
        instance.KeepRunning("worker", () => instance.Node.Groups.JoinAsync<string>(
            TopicOf(other), own, (delivery, _) => HandleAsync(instance, delivery.Value),
            new() { Owner = new(own, 1) }, instance.Stopping));
    }

    public async Task PublishAsync(Instance instance, Command step)
    {
        var topic = TopicOf(instance.Machine.IsNeighbor ? Billing : Shop);
        var message = new Sent(
            $"{step.Verb} {step.Text("n")}", instance, topic, step.Find("partition"), World.Now);
        _sent.Add(message.Text, message);
        var error = await Calls.TryAsync(() => instance.Node.PublishAsync(
            topic, message.Text, new PublishOptions { PartitionKey = message.Key }));
        instance.Note($"published {message.Text}: {error.Result()}");
        message.AcknowledgedAt = error is null ? World.Now : null;
    }

    public IEnumerable<Finding> FindUnmet() => FindUnhandled().Concat(FindUnrepeated());

    private IEnumerable<Finding> FindUnhandled() =>
        from message in _sent.Values
        where message is { AcknowledgedAt: not null, IsHandled: false } && !MayBeLost(message)
        select feature.Describe("unhandled", $"The other service has not handled {message.Text}.");

    /// <summary>
    /// An instance that is slow to notice the restore passes its own progress on, and a later
    /// restore can bring that back. The image must have the group.
    /// </summary>
    private IEnumerable<Finding> FindUnrepeated()
    {
        var invoices = _sent.Values.Where(message => message.By.Machine.IsNeighbor).ToList();
        if (World.Accidents.All.Where(accident => accident.Kind == FaultKinds.DatabaseRestore)
                .ToList() is not [{ Until: { } end } restore]
            || World.Accidents.Include(FaultKinds.Slowdown | FaultKinds.DatabaseCut)
            || !invoices.Exists(message => message.FirstHandledAt < restore.From - 1.Seconds()))
        {
            return [];
        }

        return
            from message in invoices
            where message.FirstHandledAt > restore.From && message.LastHandledAt < end
            select feature.Describe("not-rewound", $"The shop has not repeated {message.Text}.");
    }

    private bool MayBeLost(Sent message) => !message.By.Machine.IsNeighbor
        && World.Accidents.Include(FaultKinds.DatabaseRestore, since: message.BeganAt);

    private Task HandleAsync(Instance instance, string text)
    {
        instance.Note($"handled {text}");
        if (_sent.GetValueOrDefault(text) is not { } message)
        {
            feature.Fail("copy-reaches-production", $"{instance} has handled '{text}'.");
            return Task.CompletedTask;
        }

        message.LastHandledAt = World.Now;
        if (!message.IsHandled)
        {
            message.FirstHandledAt = World.Now;
            CheckOrder(instance, message);
        }

        return Task.CompletedTask;
    }

    private void CheckOrder(Instance instance, Sent message)
    {
        var hasCaughtUp = message.By.Machine.IsNeighbor || World.CatchUps.Applies;
        var earlier = _sent.Values
            .Where(other => other.Topic == message.Topic && other.Key == message.Key)
            .Where(other => hasCaughtUp && other.AcknowledgedAt < message.BeganAt)
            .ToList();
        World.Ledger.Count(Ordered, earlier.Exists(other => other.By != message.By));
        if (earlier.Find(other => !other.IsHandled) is { } overtaken)
        {
            feature.Fail("order", $"{instance} handles {message.Text} before {overtaken.Text}.");
        }
    }

    private sealed record Sent(
        string Text, Instance By, string Topic, string? Key, TimeSpan BeganAt)
    {
        public TimeSpan? AcknowledgedAt { get; set; }

        public TimeSpan? FirstHandledAt { get; set; }

        public TimeSpan? LastHandledAt { get; set; }

        public bool IsHandled => FirstHandledAt is not null;
    }
}
