using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>When checkpoints are written, and what retention may remove. Not in public topics.
/// </summary>
internal sealed partial class EntityRegion<TCommand, TEvent, TState>
{
    private IEnumerator<ImmutableArray<Payload>>? _writing;
    private long? _heldAt;
    private Task _holding = Task.CompletedTask;

    /// <summary>Whether events were removed that no valid checkpoint here contains.</summary>
    private bool IsIncomplete
    {
        get
        {
            FollowStanding();
            return !_host.Topic.IsPublic && _index.Checkpoints.IsIncomplete;
        }
    }

    /// <summary>Applies the topic's policy and closed logs, if they have changed.</summary>
    private void FollowStanding()
    {
        var log = _host.Log;
        if (_host.Topic.IsPublic || _index.Checkpoints.Standing.IsOf(log.Policy, log.Delivery))
        {
            return;
        }

        var settled = _replica.Settled;
        _replica.Follow(log.CheckpointView.Standing);
        if (!ReferenceEquals(settled, _replica.Settled))
        {
            _live.Values.ToList().ForEach(Forget);
        }
    }

    /// <summary>Gives a new index the checkpoints that are no longer delivered.</summary>
    private async Task KeepWithdrawnAsync(CancellationToken stop)
    {
        var view = _host.Log.CheckpointView;
        await foreach (var (payload, entry) in new CheckpointCatalog(_host.Log.Store)
            .ReadWithdrawnAsync(view, _host.Type, stop).ConfigureAwait(true))
        {
            _index.Checkpoints.Add(payload, entry, isWithdrawn: true);
        }
    }

    private void ThrowIfIncomplete()
    {
        if (_host.Log.Policy is { IsOverQuota: true, Problem: var problem })
        {
            throw new GossipException("entity-incomplete", $"'{_host.Topic}': {problem}");
        }

        if (IsIncomplete && _host.Log.IsCatchingUp)
        {
            throw new GossipException(
                "entity-incomplete",
                $"This node is still catching up on '{_host.Topic}', and does not have the states "
                + $"of {_host.Type} yet. Try again later, or await WaitForCatchUpAsync first.");
        }

        if (IsIncomplete)
        {
            throw new GossipException(
                "entity-incomplete",
                $"Old entries of '{_host.Topic}' were removed, and no valid checkpoint of "
                + $"{_host.Type} replaces them. Try again when a peer that runs these entities is "
                + "connected. If a fork or a revocation has cut off the checkpoint, the owner can "
                + "restore it with: gossip topics accept-checkpoints");
        }
    }

    /// <summary>Ends the settling period if it is over.</summary>
    private void Settle()
    {
        if (_host.Topic.IsPublic)
        {
            return;
        }

        FollowStanding();
        var now = _host.Node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var (released, due) = CheckpointCycle.Sweep(
            _index, now, _host.Node.Options.Retention.EntitySettle, _effects?.Position,
            _host.Log.IsCutOff);
        if (NeedsHold())
        {
            Hold();
        }

        Release(released);
        WarnOfDispute();
        if (_host.Log.Policy is { IsOverQuota: true, Problem: var problem })
        {
            Alarm($"'{_host.Topic}': {problem}");
            _live.Values.ToList().ForEach(Forget);
        }

        if (due is not null && _writing is null)
        {
            var bytesMax = _host.Node.Options.Sizes.PayloadBytesMax;
            _writing = _replica.WriteCheckpoint(due, now, bytesMax).GetEnumerator();
            WriteCheckpoint(fault: null);
        }
    }

    /// <summary>Publishes the next page, unless the last one failed.</summary>
    private void WriteCheckpoint(Exception? fault)
    {
        try
        {
            if (fault is null && _writing!.MoveNext())
            {
                Task.WhenAll(_writing.Current.Select(async part => await _host.Node
                        .PublishAsync(_host.Topic, [part], PublishOptions.Paced, _stopped.Token)
                        .ConfigureAwait(false)))
                    .PipeTo(
                        Self, success: _ => new EntityMessage.PagePublished(null),
                        failure: e => new EntityMessage.PagePublished(e));
                return;
            }
        }
        catch (GossipException e)
        {
            fault = e;
        }

        _writing = null;
        if (fault is not null)
        {
            Context.GetLogger().Warning(
                "No checkpoint of {0} can be written now, so '{1}' keeps its events: {2}",
                _host.Type, _host.Topic, fault.Message);
        }
    }

    private void WarnOfDispute()
    {
        if (_index.Checkpoints.Disputed is var (id, _))
        {
            Alarm(
                $"The state of {_host.Type}/{id} in a checkpoint differs from the state computed "
                + "from its events, so the events are kept. Either Apply is not a pure function, "
                + "or it changed without a new StateVersion.");
        }
    }

    /// <summary>
    /// The classes of keys hold a topic together, once one has events: without checkpoints of its
    /// own, even empty ones, a class cannot be used after a trim.
    /// </summary>
    private bool NeedsHold()
    {
        if (!_entity.IsAttachedByReaders)
        {
            return true;
        }

        var topics = AttachedEntities.In(Context.System).WithKeys;
        if (_index.EntitiesAfter("", 1).Length == 0)
        {
            return topics.ContainsKey(_host.Topic) && !IsIncomplete;
        }

        topics.TryAdd(_host.Topic, _host.Type);
        return true;
    }

    /// <summary>Keeps retention from the topic, also while this class does not run.</summary>
    private void Hold()
    {
        if (!_host.Topic.IsPublic && (_heldAt != _index.Position || _holding.IsFaulted))
        {
            _heldAt = _index.Position;
            _holding = _host.Log.HoldAsync(_host.Type, _index.Position);

            // The next sweep repeats a hold that fails, so its exception is only observed.
            _ = _holding.IgnoreFailureAsync();
        }
    }

    private void Release(Frontier released) =>
        _host.Log.Release(_host.Type, log => released.HeadOf(EventId.LogOf(log)));
}
