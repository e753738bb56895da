using System.Text;
using Akka.Actor;
using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>
/// Calls <c>OnStoredAsync</c> for the events that this node stored. The topic is the outbox, and
/// the named subscription <c>effects/TYPE</c> the durable position in it.
/// </summary>
internal sealed class SideEffects<TCommand, TEvent, TState>(
    ReplicatedEntity<TCommand, TEvent, TState> entity, EntityHost host, IActorRef region)
    where TCommand : notnull
    where TEvent : notnull
    where TState : notnull
{
    /// <summary>Entries without effects that a restart may read again.</summary>
    private const int UnsavedMax = 1024;

    private readonly EntityRules<TCommand, TEvent, TState> _rules = new(entity);
    private readonly string _name = TopicMarks.Effects + host.Type;

    /// <summary>Keeps the calls for a vacant seat from running beside the node's own.</summary>
    private readonly SemaphoreSlim _turn = new(1);
    private long _position;

    /// <summary>The position of the last entry of which an effect failed.</summary>
    private long _failedAt;

    /// <summary>Position of the topic up to which all effects are done.</summary>
    public long Position => Volatile.Read(ref _position);

    public void Start(CancellationToken stop)
    {
        var progress = new ReaderProgress(ReaderKind.SideEffects, _name) { Cancellation = stop };
        var job = new Job(
            "side-effects",
            $"Entity class '{host.Type}' of '{host.Topic}' cannot perform its side effects",
            ended => FollowAsync(progress, ended))
        {
            Topic = host.Topic.Value,
            Owner = host.Type,
            RetryDelay = host.Node.Options.Times.ActorRetry,
            HasRecovered = () => Position >= Volatile.Read(ref _failedAt),
            Finish = Job.Step(progress.Dispose),
        };
        host.Node.Jobs.Start(job, stop);
        if (host.Log.SharedStore is { } shared)
        {
            host.Node.Jobs.Start(new VacantEffects(host, shared, PerformInTurnAsync).Job, stop);
        }
    }

    /// <summary>Reads the position anew: a person may have moved it past what fails.</summary>
    private async Task FollowAsync(ReaderProgress progress, CancellationToken stop)
    {
        var (node, topic) = (host.Node, host.Topic);
        var saved = (await node.SubscribeAsync(topic, _name, stop).ConfigureAwait(false)).Position;
        Volatile.Write(ref _position, saved);
        await foreach (var (position, entry) in
            node.FollowAsync(topic, new(saved, 0), progress, stop).ConfigureAwait(false))
        {
            var due = (host.Log.HasWritten(entry.Header.Log) ? entry.Payloads : []).Index()
                .Where(p => EntityPayload.HeaderOf(p.Item, EntityPayload.Origin) == host.Origin)
                .ToArray();
            foreach (var (index, payload) in due)
            {
                progress.AdvanceTo(position - 1, index);
                try
                {
                    await PerformInTurnAsync(entry, payload, index, stop).ConfigureAwait(false);
                }
                catch (Exception e)
                    when (!stop.IsCancellationRequested && !node.Jobs.IsNodeStopping)
                {
                    Volatile.Write(ref _failedAt, position);
                    throw new InvalidOperationException($"At position {position}: {e.Message}", e);
                }
            }

            if (due.Length > 0 || position - saved >= UnsavedMax)
            {
                await host.Log.SavePositionAsync(_name, saved = position).ConfigureAwait(false);
            }

            Volatile.Write(ref _position, position);
        }
    }

    /// <summary>
    /// After a fork, a copy has another slot than its original, and one slot can hold two events.
    /// The id of the original has neither fault.
    /// </summary>
    private static string? FindMessageId(Entry entry, Payload payload, int index)
    {
        var original = WithdrawnCopy.OriginalIdOf(payload, entry.SignedHeader.Topic);
        return EntityPayload.HeaderOf(payload, EntityPayload.KeyedById) is null
            ? null
            : (original ?? new MessageReference(entry.Id, index)).ToString();
    }

    private async Task PerformInTurnAsync(
        Entry entry, Payload payload, int index, CancellationToken stop)
    {
        await _turn.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            await PerformAsync(entry, payload, index, stop).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task PerformAsync(Entry entry, Payload payload, int index, CancellationToken stop)
    {
        var at = new EventId(EventId.LogOf(entry.Header.Log), entry.Header.Seq, index, 0);
        if (EntityPayload.Read(host.Type, entry, at.Log, payload, index) is not var (id, change))
        {
            return;
        }

        if (!_rules.TryRead(payload.Data, out var events))
        {
            throw new GossipException("entity-newer",
                $"A newer version of the application stored {at}.");
        }

        var read = new EntityCommand(id, new EntityMessage.ReadState()) { After = at };
        var state = await ReplicatedEntities.AskAsync<TState>(host.Node, region, read, stop)
            .ConfigureAwait(false);
        var cause = change.CommandId ?? FindMessageId(entry, payload, index) ?? $"{at}";
        foreach (var (number, stored) in events.Value.Index())
        {
            var key = Hash.Of("gossip/effect/1", Encoding.UTF8.GetBytes(
                $"{host.Topic} {host.Type} {number} {id.Length} {id} {cause}"));
            await entity.OnStoredAsync(new(id, stored, state, $"{key.Prefix:x32}"), stop)
                .ConfigureAwait(false);
        }
    }
}
