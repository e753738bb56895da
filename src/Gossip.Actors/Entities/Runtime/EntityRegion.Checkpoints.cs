using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Gossip.Actors.Entities.History;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Entities.Runtime;

/// <summary>When checkpoints are written, and what retention may remove. Not in public topics.
/// </summary>
internal sealed partial class EntityRegion<TCommand, TEvent, TState>
{
    private IEnumerator<ImmutableArray<Payload>>? _writing;
    private long? _heldAt;
    private Task _holding = Task.CompletedTask;

    /// <summary>
    /// Whether events were removed that no checkpoint here contains. A revoked log does not count:
    /// so the owner can end a gap that a member made up.
    /// </summary>
    private bool IsIncomplete => !_host.Topic.IsPublic
        && _index.Checkpoints.Read.TrimmedBeyond(_replica.Settled)
            .Any(log => !_host.Node.RevokedLogsOf(_host.Topic).Select(EventId.LogOf).Contains(log));

    /// <summary>
    /// Not while this node is cut off: it may run from a backup, and lack its last checkpoint.
    /// </summary>
    private bool IsCheckpointer =>
        _host.Node.PolicyOf(_host.Topic) is { IsCheckpointer: true, Terms: { } terms }
        && (terms.Keep > TimeSpan.Zero || terms.KeepBytes > 0)
        && !_host.Node.IsCutOff(_host.Topic);

    private void ThrowIfIncomplete()
    {
        if (_host.Node.PolicyOf(_host.Topic) is { IsOverQuota: true, Problem: var problem })
        {
            throw new GossipException("entity-incomplete", $"'{_host.Topic}': {problem}");
        }

        if (IsIncomplete)
        {
            throw new GossipException(
                "entity-incomplete",
                $"Old entries of '{_host.Topic}' were removed, and no checkpoint of {_host.Type} "
                + "has come in their place: try again, with a peer that runs these entities.");
        }
    }

    /// <summary>Ends the settling period if it is over.</summary>
    private void Settle()
    {
        if (_host.Topic.IsPublic)
        {
            return;
        }

        var (checkpoints, period) = (_index.Checkpoints, _index.Checkpoints.Period);
        var now = _host.Node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var settle = _host.Node.Options.Retention.EntitySettle.TotalMilliseconds;
        var isOver = Math.Abs(now - period.Began) >= settle
            && !(_effects?.Position < period.Position);
        if (isOver)
        {
            checkpoints.BeginPeriod(now, _index.Position);
            _index.Trim(checkpoints.Released);
        }

        if (NeedsHold())
        {
            Hold();
        }

        Release(checkpoints.Released);
        WarnOfDispute();
        if (_host.Node.PolicyOf(_host.Topic) is { IsOverQuota: true, Problem: var problem })
        {
            Alarm($"'{_host.Topic}': {problem}");
            _live.Values.ToList().ForEach(Forget);
        }

        var isDue = isOver && checkpoints.IsWorthwhile(period.Held);
        if ((isDue || checkpoints.IsErased) && _writing is null && IsCheckpointer && !IsIncomplete)
        {
            var bytesMax = _host.Node.Options.Sizes.PayloadBytesMax;
            _writing = _replica.WriteCheckpoint(isDue ? period.Held : Frontier.Empty, now, bytesMax)
                .GetEnumerator();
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
                        .PublishAsync(_host.Topic, [part], _stopped.Token).ConfigureAwait(false)))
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
                "{0} gets no checkpoint now, so '{1}' keeps its events: {2}",
                _host.Type, _host.Topic, fault.Message);
        }
    }

    private void WarnOfDispute()
    {
        if (_index.Checkpoints.Disputed is var (id, _))
        {
            Alarm($"{_host.Type}/{id} has another state in a checkpoint than its events give here, "
                + "so they are kept: Apply is no pure function, or changed without a new "
                + "StateVersion");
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
            _holding = _host.Node.HoldAsync(_host.Topic, _host.Type, _index.Position);
        }
    }

    private void Release(Frontier released) =>
        _host.Node.Release(_host.Topic, _host.Type, log => released.HeadOf(EventId.LogOf(log)));
}
