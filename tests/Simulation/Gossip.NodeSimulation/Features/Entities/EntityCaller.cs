using Gossip.Actors;
using Gossip.Actors.Entities;

namespace Gossip.NodeSimulation;

/// <summary>Sends commands to the entities, and checks their results.</summary>
internal sealed class EntityCaller(EntitiesFeature feature)
{
    /// <summary>Two floods exceed the changes that an entity keeps in memory.</summary>
    private const int FloodSize = 260;

    private static readonly Situation Behind =
        new("entities: a read waited in vain for a write on another node");

    private readonly Dictionary<string, Write> _lastWrites = [];
    private int _ticksSent;
    private int _ticksStored;

    private World World => feature.World;

    private EntityEvents Events => feature.Events;

    public async Task CallAsync(Instance instance, Command step)
    {
        var error = await Calls.TryAsync(() => step.Verb switch
        {
            "append" => AppendAsync(instance, step),
            "conflict" => ReuseIdAsync(instance, step),
            "flood" => FloodAsync(instance),
            "pad" => feature.Owned?.PadAsync(instance) ?? Task.CompletedTask,
            "read" => ReadLastWriteAsync(instance, step.Text("entity")),
            _ => throw step.Unknown(),
        });
        instance.Note($"{step}: {error.Result()}");
        World.Ledger.Count(Behind, error?.Code == GossipErrorCodes.EntityBehind);
        if (error is not null && instance.IsServing && !HasCause(instance, step, error))
        {
            feature.Fail($"refused.{error.Code}", $"{instance} refused '{step}': {error.Message}");
        }
    }

    public IEnumerable<Finding> FindMiscounted(Machine machine, int ticks) =>
        (ticks < _ticksStored || ticks > _ticksSent)
        && !World.Accidents.Include(FaultKinds.DiskLoss)
            ? [feature.Describe("miscounted", $"{machine} has {ticks} of {_ticksStored} ticks.")]
            : [];

    /// <summary>A node takes commands also when it is alone, unless they need a peer or it is still
    /// fetching the topic for the first time.</summary>
    private bool HasCause(Instance instance, Command step, GossipException error)
    {
        var isRare = step.Find("entity") == EntitiesFeature.Rare;
        var isDisturbed = World.Accidents.Include(FaultKinds.Any) || World.Story.Members.Count < 2;
        return World.Accidents.Include(FaultKinds.Hindrance, instance.Machine, instance.CreatedAt)
            || error.Code switch
            {
                GossipErrorCodes.CommandRefused => step.Has("invalid"),
                GossipErrorCodes.CommandConflict => step.Verb == "conflict",
                GossipErrorCodes.EntityDeleted => isRare && feature.MayBeDeleted,
                GossipErrorCodes.EntityBehind => isDisturbed && (step.Verb == "read"
                    || error.Message.Contains("has not caught up", StringComparison.Ordinal)),
                GossipErrorCodes.EntityIncomplete => isDisturbed && feature.Owned is not null,
                GossipErrorCodes.AcksMissing => isDisturbed && step.Has("acks"),
                GossipErrorCodes.EntityRestarted =>
                    (isDisturbed && isRare) || World.Accidents.Include(FaultKinds.Fork),
                _ => false,
            };
    }

    private EntityCommand CreateCommand(Command step, int number)
    {
        var id = step.Text("entity");
        var line = new Notebook.Appended(
            Markers.Of(feature.Name, number), NeedsId: id == EntitiesFeature.Watched,
            step.Has("closes"), step.Has("invalid"));
        return new(id, new Notebook.Request(new(number), line))
        {
            CommandId = step.Has("id") ? $"id-{step.Text("n")}" : null,
            Acks = step.Has("acks") ? Acks.Peers(1) : Acks.Local,
            WithPosition = true,
        };
    }

    private Task<T> AskAsync<T>(Instance instance, EntityCommand command) =>
        feature.FindNotebooks(instance)!.AskAsync<T>(command, instance.Stopping);

    private async Task AppendAsync(Instance instance, Command step)
    {
        var (id, marker) = (step.Text("entity"), Markers.Of(feature.Name, step.Number("n")));
        var known = Events.ListKnown(instance, id);
        Events.RecordAttempt(instance, marker, step);
        var reply = await AskAsync<EntityReply>(instance, CreateCommand(step, step.Number("n")));
        var page = (Notebook.Page)reply.Value;
        Events[marker].IsAcknowledged = true;
        _lastWrites[id] = new(marker, reply.Position);

        // A retry can get the reply of the first attempt.
        Events.Check(instance, id, page, step.Has("id") ? [] : known);
        if (!page.IsClosed && !page.ListMarkers().Contains(marker))
        {
            feature.Fail("reply-lacks-event", $"{instance} answered {marker} with {page}.");
        }

        if (known.Any(line => Events[line].Step.Has("closes")) && !instance.HasLostSeat)
        {
            feature.Fail("deleted-accepted", $"{instance} accepted {marker} after a deletion.");
        }

        feature.CheckReceipt(instance, marker, step.Has("acks") ? 1 : 0);
        if (feature.FindNotebooks(instance)!.TryRead<Notebook.Page>(id, out var current))
        {
            Events.Check(instance, id, current, known);
        }
    }

    private async Task ReuseIdAsync(Instance instance, Command step)
    {
        var original = Markers.Of(feature.Name, step.Number("n"));
        if (Events.ListKnown(instance, step.Text("entity")).Contains(original))
        {
            await AskAsync<EntityReply>(instance, CreateCommand(step, -step.Number("n")));
            feature.Fail("conflict-accepted", $"{instance} reused the id of {original}.");
        }
    }

    private Task FloodAsync(Instance instance) =>
        Task.WhenAll(Enumerable.Range(0, FloodSize).Select(async _ =>
        {
            var tick = new Notebook.Request(new(int.MinValue + ++_ticksSent));
            await AskAsync<Notebook.Page>(instance, new(EntitiesFeature.Flooded, tick));
            _ticksStored++;
        }));

    private async Task ReadLastWriteAsync(Instance instance, string id)
    {
        var (write, known) = (_lastWrites.GetValueOrDefault(id), Events.ListKnown(instance, id));
        var command = new EntityCommand(id, new Notebook.Request()) { After = write?.Position };
        var page = await AskAsync<Notebook.Page>(instance, command);
        Events.Check(instance, id, page, known);

        // A fork can withdraw the event, or put another one at its position.
        if (write?.Position is not null && !page.ListMarkers().Contains(write.Marker)
            && !World.Accidents.Include(FaultKinds.Fork))
        {
            feature.Fail("stale-read", $"{instance} answered {page} after {write.Marker}.");
        }
    }

    private sealed record Write(string Marker, EventId? Position);
}
