using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>
/// Entries with the messages of several customers, of whom some are erased by key, also at the
/// same time on several nodes. Seeds choose this feature only if it is asked for.
/// </summary>
internal sealed class ErasingFeature : Feature
{
    private const int Customers = 6;

    private static readonly Situation Erased = new("erasing: a key was erased");

    /// <summary>The id and the author of each message whose publish has succeeded.</summary>
    private readonly Dictionary<string, (string Id, Did Author)> _published = [];

    private readonly HashSet<string> _askedKeys = [];
    private readonly HashSet<string> _gone = [];
    private readonly Dictionary<Instance, Dictionary<string, string>> _stored = [];

    public override string Name => "erasing";

    public override void Plan(Planner plan)
    {
        foreach (var (at, node) in plan.PickCalls(10, 20))
        {
            plan.Add(at, $"publish at={node} n={plan.NextNumber()}");
            if (plan.Dice.Chance(0.3))
            {
                var soon = at + plan.Dice.Seconds(0, plan.Dice.Pick(0.1, 10));
                plan.Add(soon, $"erase at={node} key={plan.Dice.Pick(0, 1, 2, 3)}");
                plan.Add(soon, $"erase at={plan.PickMember()} key={plan.Dice.Pick(0, 1, 2, 3)}");
            }
        }
    }

    public override GossipOptions Configure(Machine machine, GossipOptions options) =>
        options with { Topics = [.. options.Topics, TopicRef.Parse(Name)] };

    public override void Execute(Command step) => StartAt(step, step.Verb switch
    {
        "publish" => instance => PublishAsync(instance, step.Number("n")),
        "erase" => instance => EraseAsync(instance, $"c{step.Number("key")}"),
        _ => throw step.Unknown(),
    });

    public override async Task AuditAsync(Instance instance) => _stored[instance] =
        (await instance.Node
            .SubscribeAsync<string>(Name, new() { StopAtEnd = true }, instance.Stopping)
            .ToListAsync(instance.Stopping))
        .DistinctBy(message => message.Value).ToDictionary(m => m.Value, m => m.Id);

    /// <summary>A lost disk can take a message or an erasure with it, but never changes one.
    /// </summary>
    public override IEnumerable<Finding> FindUnmet() =>
        from node in _stored
        where node.Key.IsServing && !World.Accidents.Include(FaultKinds.DiskLoss)
        from message in _published
        let id = node.Value.GetValueOrDefault(message.Key)
        let check = id is null ? (_askedKeys.Contains(KeyOf(message.Key)) ? null : "lost")
            : _gone.Contains(message.Key) ? "kept"
            : id != message.Value.Id ? "moved"
            : null
        where check is not null
        select Describe(check, $"{node.Key} has {message.Key} as '{id}'.");

    private static string KeyOf(string message) => message.Split('-')[0];

    private async Task PublishAsync(Instance instance, long number)
    {
        string[] texts = [.. Enumerable.Range(0, Customers).Select(c => $"c{c}-{number}")];
        var error = await Calls.TryAsync(async () =>
        {
            var receipts = await instance.Node.PublishBatchAsync(
                Name, texts.Select(text => OutgoingMessage.Of(text) with
                {
                    PartitionKey = KeyOf(text),
                }));
            foreach (var (text, receipt) in texts.Zip(receipts))
            {
                _published[text] = (receipt.Id, instance.Node.Did);
            }
        });
        instance.Note($"published {number}: {error.Result()}");
    }

    /// <summary>Even a call that lists the messages of others has erased those of its node.
    /// </summary>
    private async Task EraseAsync(Instance instance, string key)
    {
        _askedKeys.Add(key);
        var own = _published.Where(m => KeyOf(m.Key) == key && m.Value.Author == instance.Node.Did)
            .Select(message => message.Key).ToList();
        var error = await Calls.TryAsync(
            () => instance.Node.EraseAsync(Name, key, cancellationToken: instance.Stopping));
        instance.Note($"erased {key}: {error.Result()}");
        if (error is null or { Code: GossipErrorCodes.EraseIncomplete })
        {
            _gone.UnionWith(own);
            World.Ledger.Count(Erased, own.Count > 0);
        }
    }
}
