using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.EntityFrameworkCore;

namespace Gossip.NodeSimulation;

/// <summary>
/// A group whose handler takes batches in the inbox. It checks that each message is committed once,
/// in the order of its key, and that no message is blamed for another's failure.
/// </summary>
internal sealed class Batches(HandlersFeature feature)
{
    public const string Verb = "batch";

    /// <summary>Names both the group and the topic that it reads.</summary>
    public const string Name = "handlers-batches";

    private static readonly Situation Split = new("handlers: a message failed a batch of several");

    private readonly Dictionary<string, Item> _items = [];

    /// <summary>Stories that were saved without such a step keep their timing.</summary>
    public bool IsUsed => World.Story.Steps.Any(
        step => step is { Feature: HandlersFeature.FeatureName, Command.Verb: Verb });

    private World World => feature.World;

    public static void Plan(Planner plan)
    {
        foreach (var (at, node) in plan.PickCalls(2, 4))
        {
            var count = plan.Dice.Next(2, 25);
            plan.Add(
                at,
                $"{Verb} at={node} n={plan.NextNumber()} count={count} "
                + $"keys={plan.Dice.Pick(1, 3, 8)} bad={plan.Dice.Next(count)} "
                + $"failures={plan.Dice.Pick(0, 1, 1, 2)}");
        }
    }

    public static void Register(GossipBuilder gossip) => gossip
        .UseInbox<HandlerDatabase, Handler>()
        .WithConsumerGroup<Handler, string>(Name, Name, new() { MaxBatchSize = 10 });

    public async Task SendAsync(Instance instance, Command step)
    {
        var marker = Markers.Of(HandlersFeature.FeatureName, step.Number("n"));
        List<Item> items = [];
        for (var (i, keys) = (0, step.Number("keys")); i < step.Number("count"); i++)
        {
            items.Add(new(marker, $"{marker} {i}", $"{marker} key {i % keys}")
            {
                Predecessor = i >= keys ? items[i - keys] : null,
                Failures = i == step.Number("bad") ? step.Number("failures") : 0,
            });
            _items.Add(items[i].Value, items[i]);
        }

        var error = await Calls.TryAsync(() => instance.Node.PublishBatchAsync(
            Name, items.Select(i => OutgoingMessage.Of(i.Value) with { PartitionKey = i.Key })));
        instance.Note($"published {marker}: {error.Result()}");
        instance.CheckCause("publish", error);
        items.ForEach(item => item.IsAcknowledged = error is null);
    }

    public IEnumerable<Finding> FindUnmet() =>
        from item in _items.Values
        where item is { IsAcknowledged: true, IsCommitted: false }
            && !World.Copies.WasDestroyed(item.Marker)
        select feature.Describe("unhandled", $"No batch has committed {item.Value}.");

    /// <summary>A message at fault fails each batch, until it has failed often enough alone.
    /// </summary>
    private void Handle(IReadOnlyList<Message<string>> messages, HandlerDatabase db)
    {
        var items = messages.Select(message => _items[message.Value]).ToList();
        foreach (var (message, item) in messages.Zip(items))
        {
            db.Charges.Add(new(item.Value));
            if (message.Attempt > 1 + item.FailedAlone && World.Accidents.Kinds == FaultKinds.None)
            {
                feature.Fail("wrongly-blamed", $"{item.Value} is in attempt {message.Attempt}.");
            }
        }

        if (items.Find(item => item.FailedAlone < item.Failures) is { } bad)
        {
            bad.FailedAlone += items.Count == 1 ? 1 : 0;
            World.Ledger.Count(Split, items.Count > 1);
            throw new TimeoutException(HandlerAttempt.Failure);
        }

        db.Committed = () => items.ForEach(Commit);
    }

    private void Commit(Item item)
    {
        if (item.IsCommitted)
        {
            feature.Fail("committed-twice", $"The inbox did not recognize {item.Value}.");
        }
        else if (item.Predecessor is { IsCommitted: false } earlier)
        {
            feature.Fail("batch-out-of-order", $"{item.Value} has overtaken {earlier.Value}.");
        }

        item.IsCommitted = true;
    }

    internal sealed class Handler(Batches batches, HandlerDatabase db) : IBatchHandler<string>
    {
        public Task HandleAsync(
            IReadOnlyList<Message<string>> messages, CancellationToken cancellationToken)
        {
            batches.Handle(messages, db);
            return Task.CompletedTask;
        }
    }

    private sealed record Item(string Marker, string Value, string Key)
    {
        public Item? Predecessor { get; init; }

        public int Failures { get; init; }

        public int FailedAlone { get; set; }

        public bool IsAcknowledged { get; set; }

        public bool IsCommitted { get; set; }
    }
}
