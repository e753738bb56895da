using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;

namespace Gossip.NodeSimulation;

/// <summary>The topic in which <see cref="OneStoreFeature"/> publishes, reads and erases.</summary>
internal sealed class SharedTopic(OneStoreFeature feature)
{
    private static readonly Situation Answered =
        new("one-store: a message followed what another instance had just published");

    private static readonly Situation Erased = new("one-store: a message was erased");

    /// <summary>What any instance was told about a position. A restore uses none again.</summary>
    private readonly Dictionary<MessagePosition, string> _markers = [];

    private readonly Dictionary<string, MessagePosition> _positions = [];
    private readonly Dictionary<string, TimeSpan> _published = [];
    private readonly Dictionary<string, TimeSpan> _handled = [];
    private readonly HashSet<string> _mayBeErased = [];
    private readonly HashSet<string> _erased = [];
    private readonly Dictionary<Machine, List<string>> _delivered = [];

    private World World => feature.World;

    private string Name => feature.Name;

    private bool HasLostData => World.Accidents.Include(FaultKinds.DiskLoss);

    public void StartReader(Instance instance) =>
        instance.KeepReading("shared subscription", () => HandleAsync(instance));

    /// <summary>The message must follow the last one that its instance could read before.</summary>
    public async Task PublishAsync(Instance instance, string marker)
    {
        var error = await Calls.TryAsync(async () =>
        {
            var question = (await ReadAsync(instance)).LastOrDefault();
            var receipt = await instance.Node.PublishAsync(Name, marker);
            _published[marker] = World.Now;
            RecordPosition(instance, marker, receipt.Position);
            feature.CheckReceipt(instance, marker);
            if (question is not null && !HasLostData)
            {
                World.Ledger.Count(Answered, question.Author != $"{instance.Node.Did}");
                var order = await instance.Node.CompareAsync(Name, question.Id, receipt.Id);
                if (order != CausalOrder.Before && _mayBeErased.Count == 0)
                {
                    feature.Fail(
                        "read-unfollowed", $"{instance} had read {question.Value}, but {marker} "
                        + $"does not follow it ({order}).");
                }
            }
        });
        instance.Note($"published {marker}: {error.Result()}");
        instance.CheckCause("publish", error);
    }

    /// <summary>Only the author, or an instance that has its key, may erase.</summary>
    public async Task EraseAsync(Instance instance, string marker)
    {
        var error = await Calls.TryAsync(async () =>
        {
            var page = await instance.Node.ReadAsync(new(Name), 0, 1000, instance.Stopping);
            var one = page.FirstOrDefault(found => MarkersOf(found.Entry).Contains(marker));
            if (one is null)
            {
                return;
            }

            _mayBeErased.UnionWith(MarkersOf(one.Entry));
            await instance.Node.EraseAsync(one.Entry.Id, force: true, instance.Stopping);
            _erased.Add(marker);
            World.Ledger.Count(Erased);
            if (!HasLostData && World.Copies.FindMarkers(instance.Store.Disk).Contains(marker))
            {
                feature.Fail("erased-stored", $"The store of {instance} still has {marker}.");
            }
        });
        instance.Note($"erased {marker}: {error.Result()}");
        instance.CheckCause("erasure", error?.Code == GossipErrorCodes.EraseRefused ? null : error);
    }

    public async Task AuditAsync(Instance instance) =>
        _delivered[instance.Machine] = (await ReadAsync(instance)).ConvertAll(one => one.Value);

    public IEnumerable<Finding> FindUnmet()
    {
        var owed = _published.Where(sent => !World.Copies.WasDestroyed(sent.Key))
            .Select(sent => sent.Key).Except(_mayBeErased).ToList();
        foreach (var (machine, markers) in _delivered.Where(at => World.Machines.Contains(at.Key)))
        {
            foreach (var marker in owed.Except(markers))
            {
                yield return feature.Describe("lost", $"{machine} does not deliver {marker}.");
            }

            foreach (var marker in markers.Intersect(HasLostData ? [] : _erased))
            {
                yield return feature.Describe("erased-delivered", $"{machine} delivers {marker}.");
            }
        }

        foreach (var marker in HasLostData ? [] : owed.Except(_handled.Keys))
        {
            yield return feature.Describe("never-handled", $"No subscription got {marker}.");
        }
    }

    private static IEnumerable<string> MarkersOf(Entry entry) =>
        entry.Payloads.Select(payload => Encoding.UTF8.GetString(payload.Data.Span));

    private async Task<List<Message<string>>> ReadAsync(Instance instance)
    {
        var messages = await instance.Node
            .SubscribeAsync<string>(Name, new() { StopAtEnd = true }, instance.Stopping)
            .ToListAsync();
        messages.ForEach(message => RecordPosition(instance, message.Value, message.Position));
        if (messages.CountBy(message => message.Value).FirstOrDefault(count => count.Value > 1)
            is { Key: { } repeated } && !World.Accidents.Include(FaultKinds.Fork))
        {
            feature.Fail("repeated", $"{instance} delivers {repeated} twice.");
        }

        return messages;
    }

    /// <summary>A new instance continues where the furthest one of its application was.</summary>
    private async Task HandleAsync(Instance instance)
    {
        await foreach (var message in instance.Node.SubscribeAsync<string>(
            Name, new() { Name = "reader" }, instance.Stopping))
        {
            RecordPosition(instance, message.Value, message.Position);
            if (_handled.TryGetValue(message.Value, out var at) && at < instance.CreatedAt
                && !HasLostData && !message.IsLate)
            {
                feature.Fail("old-message-repeated", $"The new {instance} got {message.Value}.");
            }

            // An acknowledgement can be stored even if its call does not return.
            _handled.TryAdd(message.Value, TimeSpan.MaxValue);
            await message.AcknowledgeAsync(instance.Stopping);
            _handled[message.Value] = new[] { _handled[message.Value], World.Now }.Min();
        }
    }

    private void RecordPosition(Instance instance, string marker, MessagePosition position)
    {
        if (instance.Machine.Database is null)
        {
            return;
        }

        _markers.TryAdd(position, marker);
        _positions.TryAdd(marker, position);
        if (_markers[position] != marker || (_positions[marker] != position && !HasLostData))
        {
            feature.Fail(
                "positions-differ",
                $"{instance} has {marker} at {position}. It was at {_positions[marker]}, and that "
                + $"position had {_markers[position]}.");
        }
    }
}
